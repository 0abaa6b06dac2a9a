package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.raft.recovery.TermHistory;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Does the work of an [Archiver], and owns its state. Calls must not overlap. Bases are written
/// and pruned by a background task, so that they do not delay the segments.
///
/// ```
/// idle ── becomes the writer ──▶ select a timeline ──▶ write segments ◀──▶ list and check
///                                       ▲                                    │        │
///                                       └───── another cluster's object ─────┘        └─▶ base, prune
/// ```
final class ArchiveWriter {
  private static final Logger log = LoggerFactory.getLogger(ArchiveWriter.class);

  private static final Duration QUORUM_RETRY_DELAY = Duration.ofSeconds(1);

  private final Archiver.Config config;
  private final Archiver.Sources sources;
  private final TimelineSelector selector;
  private final BaseAges ages;
  private final RetrySchedule listings = new RetrySchedule("list", Duration.ofSeconds(16));
  private final RetrySchedule uploads = new RetrySchedule("write to", Duration.ofSeconds(4));
  private final RetrySchedule bases = new RetrySchedule("write to", Duration.ofMinutes(5));
  private final RetrySchedule prunes = new RetrySchedule("prune", Duration.ofMinutes(5));

  /// The running background task. Its result is a callback that updates this writer's state.
  private Optional<CompletableFuture<Runnable>> background = Optional.empty();

  private Optional<Session> session = Optional.empty();
  private Optional<Archiver.Gap> lastGap = Optional.empty();
  private boolean hasProbed;

  /// The least time between the last base and one that repairs the chain.
  private Duration repairBackoff = Duration.ZERO;

  private long lastBaseNanos;
  private boolean hasWrittenBase;

  /// What this member knows while it writes one timeline.
  private static final class Session {
    final TimelineWriter timeline;
    SegmentWriter segments;

    /// The newest base that has been listed or written.
    Optional<Base> base = Optional.empty();

    /// The highest log index that has been listed or written.
    long index;

    /// When the latest listing was made, provided that it had a chain from a base to its end.
    OptionalLong verifiedNanos = OptionalLong.empty();

    /// When the segments last had all of the cluster's writes.
    OptionalLong caughtUpNanos = OptionalLong.empty();

    boolean needsRepair;

    Session(TimelineWriter timeline, Timeline recent) {
      this.timeline = timeline;
      this.segments = resumeSegments(timeline, recent);
    }
  }

  private interface Work {
    /// Returns the time until it is due again.
    Duration run() throws IOException, InterruptedException;
  }

  private interface BackgroundWork {
    /// Runs on another thread, so only the callback that it returns may use the writer's state.
    Runnable run() throws IOException;
  }

  ArchiveWriter(Archiver.Config config, Archiver.Sources sources) {
    this.config = config;
    this.sources = sources;
    this.selector = new TimelineSelector(config, sources);
    this.ages = new BaseAges(config, sources.agesFile(), sources.nanoClock().getAsLong());
  }

  private static SegmentWriter resumeSegments(TimelineWriter timeline, Timeline recent) {
    return new SegmentWriter(timeline, recent.segments().reversed().stream().findFirst());
  }

  /// Does whatever is due, for the member that writes the archive.
  void write() {
    ages.saveIfDue(now());
    finishBackgroundWork();
    runIfDue(listings, () -> session.isPresent() ? check(session.get()) : select());
    session.ifPresent(
        current -> {
          if (config.interval().isPositive()) {
            runIfDue(uploads, () -> writeSegment(current) ? config.interval() : Duration.ZERO);
          }
          if (needsBase(current)) {
            startIfDue(
                bases,
                () -> {
                  Base base = current.timeline.writeBase();
                  return () -> onBase(current, base);
                });
          }
        });
  }

  /// Finds bad credentials, and loads the libraries' classes, before this member has to take over.
  void idle() {
    ages.saveIfDue(now());
    endSession();
    if (!hasProbed || !listings.error().isEmpty()) {
      runIfDue(
          listings,
          () -> {
            config.store().scanDirectories(name -> false);
            if (config.compression().isPresent()) {
              config.compression().get().compress(OutputStream.nullOutputStream()).close();
            }
            hasProbed = true;
            return Duration.ZERO;
          });
    }
  }

  /// Archives the changes that the archive lacks, even if this member is not the writer.
  void flush() {
    ages.save(now());
    try {
      if (session.isEmpty()) {
        session =
            selector
                .findOwn(selector.listCandidates())
                .filter(
                    it ->
                        !it.segments().isEmpty() && it.lastIndex() < sources.store().appliedIndex())
                .filter(it -> it.segments().getLast().content().keyId().equals(config.keyId()))
                .map(this::newSession);
      }
      boolean isComplete = session.isEmpty();
      while (!isComplete && !Thread.currentThread().isInterrupted()) {
        isComplete = writeSegment(session.orElseThrow());
      }
    } catch (IOException e) {
      uploads.onFailure(now(), e);
    }
  }

  /// Forgets the timeline, which another member may write from now on.
  void endSession() {
    if (session.isPresent()) {
      try {
        session.get().segments.close();
      } catch (IOException e) {
        uploads.onFailure(now(), e);
      }
      session = Optional.empty();
      listings.expedite();
      uploads.expedite();
    }
  }

  private Session newSession(Timeline recent) {
    return new Session(new TimelineWriter(config, sources, recent.directory()), recent);
  }

  private Duration select() throws IOException, InterruptedException {
    List<Timeline> candidates = selector.listCandidates();
    if (!selector.catchUp()) {
      return QUORUM_RETRY_DELAY;
    }
    Optional<Timeline> own = selector.findOwn(candidates);
    Timeline recent = own.orElseGet(() -> selector.newTimeline(candidates));
    if (own.isEmpty() && !candidates.isEmpty()) {
      onGap(
          "it has writes that are not in this cluster's recent history, such as from a clone or from before a rollback, so this cluster has moved to the timeline "
              + recent.name());
    } else if (!recent.bases().isEmpty() && isBroken(recent)) {
      onGap("no base backup led to its latest changes");
    }
    session = Optional.of(newSession(recent));
    onListing(session.get(), recent);
    return config.checkInterval();
  }

  private Duration check(Session current) throws IOException, InterruptedException {
    current.needsRepair = false; // a listing that fails starts no base
    Timeline recent;
    try {
      recent = selector.list(current.timeline.directory());
    } catch (TimelineSelector.EncryptedException e) {
      endSession();
      throw e;
    }
    if (!selector.isOwn(recent)) {
      endSession();
      return Duration.ZERO;
    }
    if (recent.lastIndex() < current.index
        || (current.verifiedNanos.isPresent() && isBroken(recent))) {
      onGap("objects have been deleted, truncated, or moved to cold storage");
    }
    if (!current.segments.last().map(recent.segments()::contains).orElse(true)
        && config.interval().isPositive()) {
      current.segments.close();
      current.segments = resumeSegments(current.timeline, recent);
      current.caughtUpNanos = OptionalLong.empty();
      uploads.expedite();
    }
    onListing(current, recent);
    return config.checkInterval();
  }

  /// A listing that was cut at its limit shows no gap, although it too calls for a new base.
  private static boolean isBroken(Timeline recent) {
    return recent.planLatest().isEmpty() && recent.objects().size() < TimelineWriter.MAX_LISTED;
  }

  /// The chain counts only if this member's recipients can read all of it.
  private void onListing(Session current, Timeline recent) {
    boolean isRestorable =
        recent
            .planLatest()
            .filter(plan -> plan.contents().allMatch(it -> it.keyId().equals(config.keyId())))
            .isPresent();
    current.verifiedNanos = isRestorable ? OptionalLong.of(now()) : OptionalLong.empty();
    current.needsRepair = !isRestorable;
    Optional<Base> newest = recent.bases().reversed().stream().findFirst();
    if (isRestorable && !newest.equals(current.base)) { // a failed upload can have arrived
      bases.onSuccess(now(), Duration.ZERO);
      current.segments.onNewBase();
    }
    current.base = newest;
    current.index = recent.lastIndex();
    ages.onListing(recent.bases(), now());
    Optional<Base> oldestKept = findOldestKept(recent);
    if (oldestKept.isPresent() && sources.settings().get().allowsPruning()) {
      prune(current.timeline, recent, oldestKept.get());
    }
  }

  /// Returns the base that supersedes the earlier objects, if any is old enough to.
  ///
  /// Anyone who can add objects can forge the name of a base, and the member cannot read an
  /// encrypted one to check it. It therefore also keeps the latest of its own that is old enough,
  /// so that a real base always covers the minimum age.
  private Optional<Base> findOldestKept(Timeline recent) {
    List<Base> newestFirst = recent.bases().reversed();
    Predicate<Base> isOldEnough = base -> ages.ageOf(base, now()).compareTo(config.minAge()) >= 0;
    return newestFirst.stream()
        .filter(isOldEnough.and(ages::isOwn))
        .findFirst()
        .flatMap(
            own ->
                newestFirst.stream()
                    .skip(Math.max(config.retainedBases() - 1, newestFirst.indexOf(own)))
                    .filter(isOldEnough)
                    .findFirst());
  }

  /// Deletes only this cluster's objects. The history proves that for its latest terms. An older
  /// object counts as its own if it is consistent with the history, and a complete listing of the
  /// bases shows no sign that another cluster has written here.
  private void prune(TimelineWriter timeline, Timeline recent, Base oldestKept) {
    TermHistory history = sources.history().get();
    boolean isLinear = recent.objects().size() < TimelineWriter.MAX_LISTED && recent.isLinear();
    Predicate<LogPosition> isOwn = it -> it.isIn(history) || (isLinear && it.canPrecede(history));
    List<ArchiveObject> expired =
        recent.objects().stream()
            .takeWhile(it -> !it.equals(oldestKept))
            .filter(it -> it instanceof Base && isOwn.test(it.position()))
            .toList();
    if (expired.isEmpty()) {
      prunes.onSuccess(now(), Duration.ZERO);
    } else {
      startIfDue(
          prunes,
          () -> {
            timeline.prune(expired, oldestKept, isOwn);
            return () -> {};
          });
    }
  }

  /// Returns whether the segments have caught up with the store.
  private boolean writeSegment(Session current) throws IOException {
    long startNanos = now();
    Optional<Segment> before = current.segments.last();
    boolean isComplete = current.segments.write();
    Optional<Segment> written =
        current.segments.last().filter(it -> !before.equals(Optional.of(it)));
    written.ifPresent(it -> current.index = Math.max(current.index, it.position().index()));
    if (written.isPresent() && written.get().startsChain()) {
      long archived =
          Math.max(
              before.map(Segment::revision).orElse(0L),
              current.base.map(Base::revision).orElse(0L));
      if (archived != 0 && archived < written.get().afterRevision()) {
        onGap(
            "the history after revision %d was dropped before it was archived".formatted(archived));
        current.verifiedNanos = OptionalLong.empty();
        current.needsRepair = true;
      }
    }
    if (isComplete && sources.hasLeader().getAsBoolean()) {
      current.caughtUpNanos = OptionalLong.of(startNanos);
    }
    return isComplete;
  }

  private void onGap(String cause) {
    lastGap =
        Optional.of(
            new Archiver.Gap(lastGap.map(Archiver.Gap::number).orElse(0L) + 1, cause, now()));
    log.atWarn().addKeyValue("reason", cause).log("the archive has a gap");
  }

  /// The first base waits for the first segment, so that the chain covers its revision. A base that
  /// is dated far in the future is replaced too, because the clock has been set back. Since a base
  /// with a wrong date can remain the newest, this member's own last one counts too.
  private boolean needsBase(Session current) {
    if (config.interval().isPositive() && current.segments.last().isEmpty()) {
      return false;
    }
    if (current.needsRepair) {
      return repairBackoff.isZero()
          || Duration.ofNanos(now() - lastBaseNanos).compareTo(repairBackoff) >= 0;
    }
    if (hasWrittenBase && now() - lastBaseNanos < config.baseInterval().toNanos()) {
      return false;
    }
    return current
        .base
        .filter(
            it ->
                Math.abs(sources.clock().millis() - it.timeMillis())
                    >= config.baseInterval().toMillis())
        .isPresent();
  }

  private void onBase(Session current, Base base) {
    log.atInfo()
        .addKeyValue("object", current.timeline.directory() + "/" + base.name())
        .addKeyValue("bytes", base.content().bytes())
        .log("saved backup");
    Duration longer = repairBackoff.multipliedBy(2).plus(config.checkInterval().dividedBy(4));
    repairBackoff =
        current.needsRepair
            ? Collections.min(List.of(longer, config.baseInterval()))
            : Duration.ZERO;
    lastBaseNanos = now();
    hasWrittenBase = true;
    ages.onWritten(base, now());
    ages.save(now());
    current.needsRepair = false;
    current.base = Optional.of(base);
    current.index = Math.max(current.index, base.position().index());
    current.segments.onNewBase();
    listings.expedite();
  }

  private void runIfDue(RetrySchedule schedule, Work work) {
    long startNanos = now();
    if (schedule.isDue(startNanos)) {
      try {
        schedule.onSuccess(startNanos, work.run());
      } catch (IOException e) {
        schedule.onFailure(now(), e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // the member is stopping
      }
    }
  }

  private void startIfDue(RetrySchedule schedule, BackgroundWork work) {
    if (background.isEmpty() && schedule.isDue(now())) {
      background =
          Optional.of(CompletableFuture.supplyAsync(() -> run(schedule, work), sources.executor()));
    }
  }

  private Runnable run(RetrySchedule schedule, BackgroundWork work) {
    try {
      Runnable next = work.run();
      return () -> {
        schedule.onSuccess(now(), Duration.ZERO);
        next.run();
      };
    } catch (IOException e) {
      return () -> schedule.onFailure(now(), e);
    }
  }

  private void finishBackgroundWork() {
    if (background.filter(CompletableFuture::isDone).isPresent()) {
      Runnable next = background.orElseThrow().join();
      background = Optional.empty();
      next.run();
    }
  }

  /// Returns an immutable copy of the state, for other threads.
  Archiver.WriterState state() {
    List<RetrySchedule> schedules = List.of(listings, uploads, bases, prunes);
    return new Archiver.WriterState(
        session.map(
            it ->
                new Archiver.Progress(
                    it.timeline.directory(),
                    it.segments.last().map(Segment::revision),
                    it.base,
                    listings.error().isEmpty() ? it.verifiedNanos : OptionalLong.empty(),
                    it.caughtUpNanos)),
        (session.isPresent() ? schedules.stream() : Stream.of(listings))
            .map(RetrySchedule::error)
            .filter(it -> !it.isEmpty())
            .findFirst()
            .orElse(""),
        schedules.stream().mapToLong(RetrySchedule::failures).sum(),
        lastGap);
  }

  private long now() {
    return sources.nanoClock().getAsLong();
  }
}
