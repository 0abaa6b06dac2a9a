package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.proto.admin.PurgeBase;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps an [Archiver]'s timeline restorable: it decides when to upload a segment, to list the
/// timeline, and to write a base. The [Pruner] deletes old objects.
///
/// A successful upload does not show that the archive can be restored, because a lifecycle rule or
/// an operator may have deleted an earlier object. The writer therefore lists its timeline
/// regularly, and plans a restore from that listing, as the restore command would. If no plan
/// reaches the latest object, the timeline needs a *repair*, which is a new base ahead of schedule.
/// So it does if the [ArchiveScrubber] finds that an object in that plan is damaged.
///
/// ```
/// idle ── becomes the writer ──▶ select a timeline ──▶ write segments ◀──▶ list and check
///                                       ▲                                    │        │
///                                       └───── another cluster's object ─────┘        └─▶ base, prune
/// ```
///
/// For example, suppose that the newest base is at revision 100, the segments reach 150, and
/// someone deletes the one with the revisions 121 to 130. The next listing has no plan for revision
/// 150, so the writer reports a gap, and writes a base at its current revision. The listing after
/// that has a plan again.
///
/// Not thread-safe: calls must not overlap. Bases are written, and old objects pruned, by one
/// background task at a time, so that they do not delay the segments.
final class ArchiveWriter {
  private static final Logger log = LoggerFactory.getLogger(ArchiveWriter.class);

  private static final Duration QUORUM_RETRY_DELAY = Duration.ofSeconds(1);

  private final Archiver.Config config;
  private final Archiver.Sources sources;
  private final TimelineSelector selector;
  private final BaseAges ages;
  private final WorkRunner runner;
  private final Pruner pruner;
  private final BasePacer pacer;
  private final ArchiveScrubber scrubber;

  /// Each kind of work has its own schedule and maximum backoff. Uploads are retried soonest,
  /// because every delay adds to the writes that a restore would lose. Bases and prunes back off
  /// for longest, because an attempt can read the whole store, or list many segments.
  private final RetrySchedule listings = new RetrySchedule("list", Duration.ofSeconds(16));

  private final RetrySchedule uploads = new RetrySchedule("write to", Duration.ofSeconds(4));
  private final RetrySchedule bases = new RetrySchedule("write to", Duration.ofMinutes(5));
  private final RetrySchedule prunes = new RetrySchedule("prune", Duration.ofMinutes(5));

  /// Present while this member writes a timeline.
  private Optional<Session> session = Optional.empty();

  private Optional<Archiver.Gap> lastGap = Optional.empty();

  /// The purge that is waiting for a base, if any.
  private Optional<BaseRequest> request = Optional.empty();

  /// Whether [#idle] has succeeded in listing the archive.
  private boolean hasProbed;

  /// What this member knows while it writes one timeline.
  private static final class Session {
    final TimelineWriter timeline;
    SegmentWriter segments;

    /// The newest base that has been listed or written.
    Optional<Base> base = Optional.empty();

    /// The last base that this session has written.
    Optional<Base> writtenBase = Optional.empty();

    /// What the latest listing had after that base.
    BaseSchedule.Changes changes = BaseSchedule.Changes.NONE;

    /// The time from the latest listing to the next.
    Duration checkInterval = Duration.ZERO;

    /// The highest log index that has been listed or written.
    long index;

    /// When the latest listing was made, or empty if the latest point could not be restored from
    /// it.
    OptionalLong verifiedNanos = OptionalLong.empty();

    /// The latest time at which the segments are known to have had all of the cluster's writes.
    OptionalLong caughtUpNanos = OptionalLong.empty();

    /// Whether the latest point cannot be restored until there is a new base.
    boolean needsRepair;

    /// Whether the newest base has disappeared since this session last wrote one. An earlier base
    /// may still lead to the latest point, but can be the only one that is left.
    boolean hasLostBase;

    Session(TimelineWriter timeline, Timeline recent) {
      this.timeline = timeline;
      this.segments = resumeSegments(timeline, recent);
    }
  }

  ArchiveWriter(Archiver.Config config, Archiver.Sources sources) {
    this.config = config;
    this.sources = sources;
    this.selector = new TimelineSelector(config, sources);
    this.ages = new BaseAges(config, sources.agesFile(), sources.nanoClock().getAsLong());
    this.runner = new WorkRunner(sources.nanoClock(), sources.executor());
    this.pruner = new Pruner(config, sources, ages, runner, prunes);
    this.pacer = new BasePacer(config.schedule(), sources);
    this.scrubber = new ArchiveScrubber(config.store(), sources.nanoClock(), sources.executor());
  }

  /// Returns a writer that continues from the last segment in a listing, or starts a chain if there
  /// is none.
  private static SegmentWriter resumeSegments(TimelineWriter timeline, Timeline recent) {
    return new SegmentWriter(timeline, recent.segments().reversed().stream().findFirst());
  }

  /// Does whatever work is due. Called while this member is the writer.
  void write() {
    ages.saveIfDue(now());
    runner.finishBackgroundWork();
    scrubber
        .poll()
        .ifPresent(path -> {
          onGap(path + " is damaged");
          listings.expedite();
        });
    runner.runIfDue(listings, () -> session.isPresent() ? check(session.get()) : select());
    session.ifPresent(current -> {
      if (config.interval().isPositive()) {
        if (request.isPresent() && !hasRequestedSegment(current)) {
          current.segments.requireIndex(request.get().index());
          uploads.expedite();
        }
        runner.runIfDue(uploads, () -> writeSegment(current) ? config.interval() : Duration.ZERO);
      }
      if (needsBase(current)) {
        runner.startIfDue(
            bases,
            () -> {
              Base base = current.timeline.writeBase();
              return () -> onBase(current, base);
            });
      }
    });
    request.ifPresent(this::settle);
  }

  /// Makes the next calls of [#write] add a base for a purge. An earlier request fails.
  void request(BaseRequest next) {
    request.ifPresent(it -> it.fail("another purge has started"));
    request = Optional.of(next);
  }

  private boolean hasRequestedSegment(Session current) {
    return !config.interval().isPositive()
        || current.segments.last().filter(request.orElseThrow()::isMetBy).isPresent();
  }

  private boolean hasRequestedBase(Session current) {
    return current.writtenBase.filter(request.orElseThrow()::isMetBy).isPresent();
  }

  /// Completes the request once its objects are written, or the archive fails. It succeeds only if
  /// the listing that follows every base has confirmed it.
  private void settle(BaseRequest pending) {
    String error =
        errorOf(session.isPresent() ? Stream.of(listings, uploads, bases) : Stream.of(listings));
    Optional<Session> written =
        session.filter(it -> hasRequestedSegment(it) && hasRequestedBase(it));
    if (!error.isEmpty()) {
      pending.fail(error);
    } else if (written.isEmpty()) {
      return;
    } else if (written.get().verifiedNanos.isPresent()
        && written.get().base.equals(written.get().writtenBase)) {
      pending.succeed(written.get().timeline.directory(), written.get().base.orElseThrow());
    } else {
      pending.fail("a listing does not show that the new base leads to the latest changes");
    }
    request = Optional.empty();
  }

  /// Prepares this member to take over. Called while it is not the writer. It lists the archive
  /// once, so that bad credentials are reported before they matter, and so that the first upload
  /// does not have to wait for the storage and compression libraries to load.
  void idle() {
    ages.saveIfDue(now());
    endSession();
    if (config.isShared()) {
      request.ifPresent(it -> it.outcome().complete(PurgeBase.getDefaultInstance()));
    } else {
      request.ifPresent(it -> it.fail("the member does not write its copy yet"));
    }
    request = Optional.empty();
    if (!hasProbed || !listings.error().isEmpty()) {
      runner.runIfDue(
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

  /// Uploads all changes that the archive lacks, at shutdown. A member that is not the writer does
  /// so too, but only if it can extend an existing chain with the same recipients. It never starts
  /// a timeline.
  void flush() {
    ages.save(now());
    try {
      if (session.isEmpty()) {
        session =
            selector
                .findOwn(selector.listCandidates())
                .filter(it ->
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

  /// Stops writing the current timeline. Another member may extend it from now on, so this one must
  /// list the archive again before it writes anything else.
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

  /// Begins a session on the timeline that has this cluster's history, or else on a new one.
  ///
  /// The order matters. The timelines are listed first, and then the store catches up with the
  /// cluster, so it has everything that another member of this cluster can have put in the listing.
  /// Any object that it still lacks is from another cluster.
  ///
  /// @return the time until the next listing
  private Duration select() throws IOException, InterruptedException {
    List<Timeline> candidates = selector.listCandidates();
    if (!selector.catchUp()) {
      return QUORUM_RETRY_DELAY;
    }
    Optional<Timeline> own = selector.findOwn(candidates);
    Timeline recent = own.orElseGet(() -> selector.newTimeline(candidates));
    if (own.isEmpty() && !candidates.isEmpty()) {
      onGap(
          "it has writes that are not in this cluster's recent history, such as from a clone or"
              + " from before a rollback, so this cluster has moved to the timeline "
              + recent.name());
    } else if (!recent.bases().isEmpty() && isBroken(recent)) {
      onGap("no base backup led to its latest changes");
    }
    session = Optional.of(newSession(recent));
    onListing(session.get(), recent);
    return session.get().checkInterval;
  }

  /// Lists the session's timeline, and reacts to what has changed behind this member's back:
  ///
  /// - If there is an object that this member has not applied, the session ends, and [#select]
  ///   decides again which timeline to write.
  /// - If objects have disappeared, that is reported as a gap.
  /// - If the last uploaded segment is among them, the chain resumes from the last one that
  ///   remains, so the lost changes are uploaded again.
  ///
  /// @return the time until the next listing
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
    boolean isBaseLost =
        current.base.filter(it -> !recent.bases().contains(it)).isPresent()
            && recent.objects().size() < TimelineWriter.MAX_LISTED;
    current.hasLostBase |= isBaseLost;
    if (isBaseLost
        || recent.lastIndex() < current.index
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
    return current.checkInterval;
  }

  /// Returns whether the latest point cannot be restored because objects are missing. A listing
  /// that was cut off at its size limit does not count, because the objects may exist. It still
  /// leads to a repair, but is not reported as a gap.
  private static boolean isBroken(Timeline recent) {
    return recent.planLatest().isEmpty() && recent.objects().size() < TimelineWriter.MAX_LISTED;
  }

  /// Updates the session from a listing, and starts to prune if any objects have expired.
  ///
  /// The timeline counts as restorable only if every object in the plan is encrypted to this
  /// member's recipients. A change of `--archive-recipients` therefore leads to a new base, after
  /// which the new key is enough for a restore. So does a damaged object in the plan.
  private void onListing(Session current, Timeline recent) {
    Optional<Timeline.Plan> latest = recent.planLatest();
    scrubber.onListing(recent, latest);
    current.changes = latest.map(BaseSchedule.Changes::of).orElse(BaseSchedule.Changes.NONE);
    current.checkInterval = config.schedule().checkInterval(current.changes);
    boolean isRestorable =
        latest
            .filter(plan -> plan.contents().allMatch(it -> it.keyId().equals(config.keyId())))
            .filter(scrubber::isIntact)
            .isPresent();
    current.verifiedNanos = isRestorable ? OptionalLong.of(now()) : OptionalLong.empty();
    current.needsRepair = !isRestorable || current.hasLostBase;
    Optional<Base> newest = recent.bases().reversed().stream().findFirst();
    if (isRestorable && !newest.equals(current.base)) {
      // The new base may be one whose upload was reported as failed, although it arrived.
      bases.onSuccess(now(), Duration.ZERO);
      newest.ifPresent(current.segments::onNewBase);
    }
    current.base = newest;
    current.index = recent.lastIndex();
    pruner.onListing(current.timeline, scrubber.markDamage(recent));
  }

  /// Uploads the next segment, if anything has changed, and returns whether the segments have
  /// caught up with the store. If the store has dropped revisions before they were archived, the
  /// segment starts a new chain, which is useless without a new base.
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

  /// Returns whether to write a base now, for a purge, as a repair, or by the [BaseSchedule].
  ///
  /// The first base waits for the first segment. A chain starts at the store's current revision, so
  /// if the base came first, the writes in between would be in neither.
  private boolean needsBase(Session current) {
    if (config.interval().isPositive() && current.segments.last().isEmpty()) {
      return false;
    }
    if (request.isPresent() && !hasRequestedBase(current)) {
      return hasRequestedSegment(current);
    }
    if (current.needsRepair) {
      return pacer.allowsRepair();
    }
    return current.base.filter(it -> pacer.isDue(it, current.changes)).isPresent();
  }

  /// Records a base that the background task has uploaded, and has the next listing confirm it.
  private void onBase(Session current, Base base) {
    log.atInfo()
        .addKeyValue("object", current.timeline.directory() + "/" + base.name())
        .addKeyValue("bytes", base.content().bytes())
        .log("saved backup");
    current.changes = BaseSchedule.Changes.NONE;
    pacer.onWritten(current.needsRepair);
    ages.onWritten(base, now());
    ages.save(now());
    current.needsRepair = false;
    current.hasLostBase = false;
    current.base = Optional.of(base);
    current.writtenBase = Optional.of(base);
    current.index = Math.max(current.index, base.position().index());
    current.segments.onNewBase(base);
    listings.expedite();
  }

  /// Returns an immutable copy of the state, for other threads.
  Archiver.WriterState state() {
    List<RetrySchedule> schedules = List.of(listings, uploads, bases, prunes);
    return new Archiver.WriterState(
        session.map(it ->
            new Archiver.Progress(
                it.timeline.directory(),
                it.segments.last().map(Segment::revision),
                it.segments.neededRevision(),
                it.base,
                it.verifiedNanos,
                !listings.error().isEmpty(),
                it.checkInterval,
                it.caughtUpNanos)),
        errorOf(session.isPresent() ? schedules.stream() : Stream.of(listings)),
        schedules.stream().mapToLong(RetrySchedule::failures).sum(),
        lastGap);
  }

  private static String errorOf(Stream<RetrySchedule> schedules) {
    return schedules.map(RetrySchedule::error).filter(it -> !it.isEmpty()).findFirst().orElse("");
  }

  private long now() {
    return sources.nanoClock().getAsLong();
  }
}
