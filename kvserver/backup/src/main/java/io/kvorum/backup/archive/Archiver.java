package io.kvorum.backup.archive;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.backup.archive.ArchiveObject.Base;
import io.kvorum.backup.archive.ArchiveObject.Segment;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps an archive up to date with a member's store (decision 69). Segments and bases are written
/// by separate background tasks, so that a base does not delay the changes. A failure only makes
/// the archive fall behind.
///
/// ```
/// not the writer ──▶ resume (list, then catch up with the cluster) ──▶ write ──▶ not the writer
/// ```
///
/// [#tick] runs on the `clock` thread and performs no I/O. The other methods are thread-safe.
public final class Archiver {
  private static final Logger log = LoggerFactory.getLogger(Archiver.class);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(4);
  private static final Duration MAX_BASE_RETRY_DELAY = Duration.ofMinutes(5);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private final Config config;
  private final Sources sources;
  private final Task changes = new Task();
  private final Task bases = new Task();
  private final AtomicLong failures = new AtomicLong();
  private final AtomicLong gaps = new AtomicLong();
  private final AtomicLong tenure =
      new AtomicLong(); // changes when this member ceases to be the writer
  private volatile boolean hasProbed;
  private volatile long writerSinceMillis; // 0 while it is not
  private volatile Optional<CompletableFuture<Void>> flushed = Optional.empty();
  private volatile Optional<Session> session = Optional.empty();

  /// Where and how often to archive.
  ///
  /// @param compression applies only to segments
  /// @param interval the time between segments, or zero for none
  public record Config(
      ObjectStore store,
      Optional<Compression> compression,
      Optional<Encryption> encryption,
      Duration interval,
      Duration baseInterval,
      int retainedBases) {
    /// Returns whether the members take turns, as they do with a bucket.
    public boolean isShared() {
      return store.directory().isEmpty();
    }

    /// Returns the configuration with which a member writes.
    public Config forMember(String name) {
      String safeName = URLEncoder.encode(name, StandardCharsets.UTF_8).replaceFirst("^\\.", "%2E");
      return store
          .directory()
          .map(
              root ->
                  new Config(
                      new DirectoryStore(root.resolve(safeName)),
                      compression,
                      encryption,
                      interval,
                      baseInterval,
                      retainedBases))
          .orElse(this);
    }
  }

  /// The parts of a member that the archiver uses.
  ///
  /// @param isWriter whether this member is to write the archive now
  /// @param hasLeader false if the member may be missing writes, because it is cut off
  /// @param tempDirectory a private directory that is emptied on every startup
  /// @param executor must be able to run two tasks at once
  public record Sources(
      MvccStore store,
      OnlineBackupSource backups,
      Incarnation incarnation,
      BooleanSupplier isWriter,
      BooleanSupplier hasLeader,
      LinearizableReads.Barrier readBarrier,
      Path tempDirectory,
      Executor executor,
      InstantSource clock) {}

  /// What the writer knows about the archive.
  ///
  /// @param ageMillis every write that is older can be restored. Until that is known, it is the
  ///   time since this member became the writer
  public record Status(long ageMillis, boolean isRestorable, Optional<Base> latestBase) {}

  /// The state of one tenure as the writer.
  private static final class Session {
    final long tenure;
    final TimelineWriter timeline;
    final SegmentWriter segments;
    volatile Optional<Base> base = Optional.empty();
    volatile long chainStart; // a base is needed unless there is one at or after this revision
    volatile long position;
    volatile long restorableAsOfMillis;

    Session(long tenure, TimelineWriter timeline, SegmentWriter segments) {
      this.tenure = tenure;
      this.timeline = timeline;
      this.segments = segments;
    }

    boolean isChainUsable() {
      return base.filter(latest -> latest.revision() >= chainStart).isPresent();
    }
  }

  private interface Step {
    /// Returns the time from its start until the next one.
    Duration run() throws IOException, InterruptedException;
  }

  /// Runs one step at a time, and delays the next after a failure.
  private final class Task {
    private CompletableFuture<Duration> running = CompletableFuture.completedFuture(Duration.ZERO);
    private long startNanos;
    private volatile String error = "";
    private Duration retryDelay = RETRY_DELAY;
    private long loggedMillis;

    void skipDelay() {
      if (running.isDone() && error.isEmpty()) {
        running = running.thenApply(delay -> Duration.ZERO);
      }
    }

    void runIfDue(long nowNanos, Duration maxRetryDelay, Step step) {
      // An unexpected exception resurfaces here, and stops the member.
      if (running.isDone()
          && Duration.ofNanos(nowNanos - startNanos).abs().compareTo(running.join()) >= 0) {
        startNanos = nowNanos;
        running = CompletableFuture.supplyAsync(() -> run(step, maxRetryDelay), sources.executor());
      }
    }

    private Duration run(Step step, Duration maxRetryDelay) {
      try {
        Duration delay = step.run();
        if (!error.isEmpty()) {
          log.atInfo().log("the archive can be written again");
        }
        error = "";
        retryDelay = RETRY_DELAY;
        return delay;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // the member is stopping
      } catch (IOException e) {
        onFailure(e);
      }
      Duration delay = retryDelay;
      retryDelay = Collections.min(List.of(retryDelay.multipliedBy(2), maxRetryDelay));
      return delay;
    }

    private void onFailure(IOException failure) {
      if (Thread.currentThread().isInterrupted()) {
        return;
      }
      failures.incrementAndGet();
      long nowMillis = sources.clock().millis();
      if (error.isEmpty() || Math.abs(nowMillis - loggedMillis) >= LOG_INTERVAL.toMillis()) {
        loggedMillis = nowMillis;
        log.atError()
            .addKeyValue("error", ErrorMessages.of(failure))
            .log("failed to write to the archive");
      }
      error = ErrorMessages.of(failure);
    }
  }

  public Archiver(Config config, Sources sources) {
    Invariant.check(sources.incarnation().isCommitted(), "the incarnation has no ID");
    this.config = config;
    this.sources = sources;
  }

  /// Called a few times per second.
  public void tick(long nowNanos) {
    if (!sources.isWriter().getAsBoolean()) {
      if (writerSinceMillis != 0) {
        writerSinceMillis = 0;
        tenure.incrementAndGet();
      }
      if (!hasProbed || !changes.error.isEmpty()) {
        changes.runIfDue(nowNanos, MAX_RETRY_DELAY, this::probe);
      }
      return;
    }
    if (writerSinceMillis == 0) {
      writerSinceMillis = Math.max(1, sources.clock().millis());
    }
    Optional<Session> active = active();
    if (active.isEmpty()) {
      long current = tenure.get();
      changes.runIfDue(nowNanos, MAX_RETRY_DELAY, () -> resume(current));
      return;
    }
    Session writer = active.get();
    if (config.interval().isPositive()) {
      sources.store().undoWindow().hold(writer.position);
      if (flushed.filter(future -> !future.isDone()).isPresent()) {
        changes.skipDelay();
      }
      changes.runIfDue(nowNanos, MAX_RETRY_DELAY, () -> writeSegment(writer));
    }
    if (needsBase(writer)) {
      bases.runIfDue(nowNanos, MAX_BASE_RETRY_DELAY, () -> writeBase(writer));
    }
  }

  /// Archives the changes so far without waiting for the interval. For a member that is stopping.
  ///
  /// @return completes when they are archived, or at once if this member is not archiving them. It
  ///   does not complete while the archive fails
  public CompletableFuture<Void> flush() {
    if (active().isEmpty() || !config.interval().isPositive() || !changes.error.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> future = new CompletableFuture<>();
    flushed = Optional.of(future);
    return future;
  }

  /// Finds bad credentials, and loads the libraries' classes, before this member has to take over.
  private Duration probe() throws IOException {
    var unused = config.store().listDirectories();
    if (config.compression().isPresent()) {
      config.compression().get().compress(OutputStream.nullOutputStream()).close();
    }
    hasProbed = true;
    return Duration.ZERO;
  }

  private Optional<Session> active() {
    return session.filter(it -> it.tenure == tenure.get());
  }

  private Duration resume(long forTenure) throws IOException, InterruptedException {
    if (session.isPresent()) {
      session.get().segments.close();
    }
    TimelineWriter timeline =
        TimelineWriter.latest(
            config,
            sources.tempDirectory(),
            sources.store()::sizeBytes,
            sources.incarnation().toString());
    Timeline recent = timeline.listRecent();
    if (!catchUp()) {
      return RETRY_DELAY; // without a quorum, there is nothing new to archive
    }
    if (!isPartOfHistory(recent)) {
      timeline = timeline.next();
      log.atWarn()
          .addKeyValue("kept", recent.directory())
          .addKeyValue("timeline", timeline.directory())
          .log("the archive has writes that the store lacks; starting another timeline");
      recent = new Timeline(timeline.directory(), List.of());
    }

    Optional<Segment> last = recent.segments().reversed().stream().findFirst();
    Session next =
        new Session(
            forTenure,
            timeline,
            new SegmentWriter(timeline, sources.store(), sources.clock(), last));
    next.base = recent.bases().reversed().stream().findFirst();
    next.position = last.map(Segment::revision).orElse(Long.MAX_VALUE);
    boolean isConnected =
        !recent.spans().isEmpty()
            && recent.spans().getLast().last().revision() == recent.lastRevision();
    // Without segments, the first one decides where the chain starts.
    next.chainStart = isConnected || last.isEmpty() ? 0 : recent.lastRevision();
    session = Optional.of(next);
    return Duration.ZERO;
  }

  /// Waits until the store has everything that an earlier writer can have archived.
  private boolean catchUp() throws InterruptedException {
    BlockingQueue<Boolean> outcome = new ArrayBlockingQueue<>(1);
    sources
        .readBarrier()
        .whenReady(
            Runnable::run,
            LinearizableReads.Requirement.APPLIED,
            new LinearizableReads.Callback() {
              @Override
              public void onReadReady() {
                outcome.add(true);
              }

              @Override
              public void onFailure(ReadFailure failure) {
                outcome.add(false);
              }
            });
    return outcome.take();
  }

  /// Volumes that were rolled back keep their incarnation, but use its revisions a second time.
  private boolean isPartOfHistory(Timeline archived) {
    try (ReadTxn txn = sources.store().read()) {
      return archived.lastRevision() <= txn.currentRevision()
          && archived.segments().reversed().stream()
              .filter(segment -> !segment.isAddendum())
              .limit(1)
              .allMatch(last -> SegmentWriter.timeOf(txn, last.revision()) == last.timeMillis());
    } catch (RevisionOutOfRangeException e) {
      return true; // too old to compare
    }
  }

  private Duration writeSegment(Session writer) throws IOException {
    long startMillis = sources.clock().millis();
    Optional<CompletableFuture<Void>> awaited = flushed;
    if (writer.base.isPresent() && writer.timeline.hasVanished()) {
      tenure.incrementAndGet();
      throw new IOException(config.store() + " has lost its contents; starting over");
    }
    Optional<Segment> before = writer.segments.last();
    boolean isComplete = writer.segments.write();
    Optional<Segment> after = writer.segments.last();
    if (after.isPresent() && !after.equals(before)) {
      writer.position = after.get().revision();
      if (after.get().parent().equals(Segment.NO_PARENT)) {
        writer.chainStart = after.get().after();
        long archived =
            Math.max(
                before.map(Segment::revision).orElse(0L),
                writer.base.map(Base::revision).orElse(0L));
        if (archived != 0 && archived < writer.chainStart) {
          reportGap(archived, writer.chainStart);
        }
      }
    }
    if (isComplete) {
      awaited.ifPresent(future -> future.complete(null));
      if (writer.isChainUsable() && sources.hasLeader().getAsBoolean()) {
        writer.restorableAsOfMillis = startMillis;
      }
    }
    return isComplete ? config.interval() : Duration.ZERO;
  }

  private void reportGap(long afterRevision, long beforeRevision) {
    gaps.incrementAndGet();
    log.atWarn()
        .addKeyValue("after-revision", afterRevision)
        .addKeyValue("before-revision", beforeRevision)
        .log("the archive has a gap, because the history was dropped before it was archived");
  }

  /// The first base waits for the first segment, so that the chain covers its revision. One that is
  /// dated in the future is due, because the clock has been set back.
  private boolean needsBase(Session writer) {
    if (config.interval().isPositive() && writer.position == Long.MAX_VALUE) {
      return false;
    }
    long ageMillis = sources.clock().millis() - writer.base.map(Base::timeMillis).orElse(0L);
    return writer.base.isEmpty()
        || (config.interval().isPositive() && !writer.isChainUsable())
        || Math.abs(ageMillis) >= config.baseInterval().toMillis();
  }

  private Duration writeBase(Session writer) throws IOException {
    Base base = writer.timeline.writeBase(sources.backups(), sources.clock());
    writer.base = Optional.of(base);
    writer.segments.onNewBase();
    log.atInfo()
        .addKeyValue("object", writer.timeline.directory() + "/" + base.name())
        .addKeyValue("bytes", base.content().bytes())
        .log("saved backup");
    writer.timeline.prune();
    return Duration.ZERO;
  }

  public Config config() {
    return config;
  }

  /// Returns empty unless this member is the writer.
  public Optional<Status> status() {
    long sinceMillis = writerSinceMillis;
    if (sinceMillis == 0) {
      return Optional.empty();
    }
    Optional<Base> base = active().flatMap(writer -> writer.base);
    long asOfMillis =
        Math.max(
            base.map(Base::timeMillis).orElse(0L),
            active().map(writer -> writer.restorableAsOfMillis).orElse(0L));
    long ageMillis = sources.clock().millis() - (asOfMillis == 0 ? sinceMillis : asOfMillis);
    return Optional.of(new Status(Math.max(0, ageMillis), asOfMillis != 0, base));
  }

  /// Returns why the latest attempt has failed, or an empty string if it has not.
  public String error() {
    return changes.error.isEmpty() && writerSinceMillis != 0 ? bases.error : changes.error;
  }

  /// Returns the number of attempts that have failed.
  public long failures() {
    return failures.get();
  }

  /// Returns how often history was dropped before it had been archived.
  public long gaps() {
    return gaps.get();
  }
}
