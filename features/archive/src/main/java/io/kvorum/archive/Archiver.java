package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.admin.PurgeBase;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.read.LinearizableReads;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Keeps an archive up to date with a member's store, and reports whether it can be restored
/// (decision 27). The work is done by an [ArchiveWriter] on background threads, so a slow or
/// failing archive only falls behind, and never delays a client.
///
/// [#tick] runs on the `clock` thread and performs no I/O. It starts one step of the
/// [ArchiveWriter] at a time, and each step ends by publishing a [WriterState]. The other methods
/// read that state, and are thread-safe.
final class Archiver {
  /// How long the next listing may be overdue before the archive is no longer reported as
  /// restorable. The margin keeps a slow listing from raising an alert, and the limit keeps a hung
  /// one from hiding a problem.
  private static final Duration MAX_CHECK_DELAY = Duration.ofSeconds(30);

  private final Config config;
  private final Sources sources;
  private final ArchiveWriter writer;
  private final CompletableFuture<Void> flushed = new CompletableFuture<>();

  /// Each has a thread that waits for it, and the next step takes them all.
  private final Queue<BaseRequest> requests = new ConcurrentLinkedQueue<>();

  /// The latest step, which may still be running. Used only by [#tick].
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

  /// Whether any tick since the start of the last step found that this member was not the writer.
  /// Another member may then have extended the timeline, even if this one is the writer again.
  private boolean hasLostWriterRole;

  private volatile boolean isStopping;

  /// When this member became the writer, or empty if it is not the writer.
  private volatile OptionalLong writerSinceNanos = OptionalLong.empty();

  private volatile WriterState writerState;

  /// Where and how often to archive.
  ///
  /// @param interval the time between segments, or zero to write only bases
  record Config(
      ObjectStore store,
      Optional<Compression> compression,
      Optional<Encryption> encryption,
      Duration interval,
      BaseSchedule schedule,
      Retention retention) {
    /// Returns the [Encryption#keyId], or an empty string without encryption.
    String keyId() {
      return encryption.map(Encryption::keyId).orElse("");
    }

    /// Returns true for a bucket, which all members share and only the leader writes. With a
    /// directory, every member writes its own copy.
    boolean isShared() {
      return store.directory().isEmpty();
    }

    /// Returns the configuration with which the named member writes. A directory is replaced with
    /// that member's subdirectory, and a bucket stays the same.
    Config forMember(String name) {
      String safeName = URLEncoder.encode(name, StandardCharsets.UTF_8).replaceFirst("^\\.", "%2E");
      return store
          .directory()
          .map(root ->
              new Config(
                  new DirectoryStore(root.resolve(safeName)),
                  compression,
                  encryption,
                  interval,
                  schedule,
                  retention))
          .orElse(this);
    }
  }

  /// The parts of a member that the archiver uses.
  ///
  /// @param history supplies the latest terms of the applied log, which identify this cluster's
  ///   objects
  /// @param isWriter whether this member should write the archive now
  /// @param hasLeader false if the member knows no leader. It may then be cut off, and its store
  ///   may lack writes that the cluster has committed
  /// @param featureLevel supplies the cluster's, which decides what older members can read
  /// @param tempDirectory a private directory that is emptied on every startup
  /// @param agesFile where [BaseAges] are kept across restarts
  /// @param executor must be able to run three tasks at once: a step, the [ArchiveScrubber], and a
  ///   base backup or a pruning
  record Sources(
      MvccStore store,
      OnlineBackupSource backups,
      MemberId self,
      Incarnation incarnation,
      Supplier<TermHistory> history,
      Supplier<PublishedSettings> settings,
      BooleanSupplier isWriter,
      BooleanSupplier hasLeader,
      IntSupplier featureLevel,
      LinearizableReads.Barrier readBarrier,
      Path tempDirectory,
      Path agesFile,
      Executor executor,
      InstantSource clock,
      LongSupplier nanoClock) {}

  /// The state of the archive, as the writer reports it in metrics and health reports.
  ///
  /// @param timeline the directory being written, or an empty string until one has been selected
  /// @param isRestorable whether a recent listing had a base and a chain up to the latest object,
  ///   all encrypted to this member's recipients, if it has any
  /// @param ageMillis a restore would lose at most this much time. While listings fail or are
  ///   overdue, it counts from the last one at the latest. If no listing has found the archive
  ///   restorable, or the last one has not, this is the time since this member became the writer
  /// @param revision the last revision in the segments, or 0
  record Status(
      String timeline,
      boolean isRestorable,
      long ageMillis,
      long revision,
      Optional<Base> latestBase) {}

  /// An immutable copy of the [ArchiveWriter]'s state after its last step.
  ///
  /// @param progress empty unless a timeline is being written
  /// @param error see [Archiver#error]
  /// @param gap the latest gap that was found
  record WriterState(Optional<Progress> progress, String error, long failures, Optional<Gap> gap) {}

  /// How far a timeline has been written and checked.
  ///
  /// @param revision the last revision in the segments
  /// @param neededRevision see [SegmentWriter#neededRevision]
  /// @param base the newest base
  /// @param verifiedNanos when the timeline was last listed, or empty if that listing showed that
  ///   the latest point cannot be restored
  /// @param hasListingFailed whether the latest attempt to list it again has failed
  /// @param checkInterval the time from that listing to the next
  /// @param caughtUpNanos the latest time at which the segments are known to have had all writes
  record Progress(
      String timeline,
      Optional<Long> revision,
      Optional<Long> neededRevision,
      Optional<Base> base,
      OptionalLong verifiedNanos,
      boolean hasListingFailed,
      Duration checkInterval,
      OptionalLong caughtUpNanos) {}

  /// A break in the archived history, such as a lost object.
  ///
  /// @param number how many gaps this archiver has found, including this one
  /// @param nanos when it was found
  record Gap(long number, String cause, long nanos) {}

  Archiver(Config config, Sources sources) {
    Invariant.check(sources.incarnation().isCommitted(), "the incarnation has no ID");
    this.config = config;
    this.sources = sources;
    this.writer = new ArchiveWriter(config, sources);
    this.writerState = writer.state();
  }

  /// Starts the next step, unless the previous one is still running. Called a few times per second.
  void tick(long nowNanos) {
    boolean isWriter = sources.isWriter().getAsBoolean();
    writerSinceNanos =
        isWriter ? OptionalLong.of(writerSinceNanos.orElse(nowNanos)) : OptionalLong.empty();
    hasLostWriterRole |= !isWriter;
    // Segments are read from the history, so ask the store to keep what is still to be read.
    if (config.interval().isPositive()) {
      Optional<Long> archived = writerState.progress().flatMap(Progress::revision);
      writerState
          .progress()
          .flatMap(Progress::neededRevision)
          .ifPresent(sources.store().undoWindow()::hold);
      // A snapshot's receiver may have to continue a bucket from here, but its own directory from
      // any earlier revision.
      sources
          .store()
          .undoWindow()
          .includeInSnapshots(archived.filter(it -> config.isShared()).orElse(-1L));
    }
    if (running.isDone() && !flushed.isDone()) {
      running.join(); // an unexpected exception resurfaces here, and ends this archiver
      boolean mustEndSession = hasLostWriterRole;
      hasLostWriterRole = false;
      running =
          CompletableFuture.runAsync(() -> step(isWriter, mustEndSession), sources.executor());
    }
  }

  private void step(boolean isWriter, boolean mustEndSession) {
    if (mustEndSession) {
      writer.endSession();
    }
    for (BaseRequest next = requests.poll(); next != null; next = requests.poll()) {
      writer.request(next);
    }
    if (isStopping) {
      writer.flush();
      flushed.complete(null);
    } else if (isWriter) {
      writer.write();
    } else {
      writer.idle();
    }
    writerState = writer.state();
  }

  /// Asks for a base at or after a log index that the store has applied; see [BaseRequest]. The
  /// future never completes if this archiver ends first.
  CompletableFuture<PurgeBase> requestBase(long index) {
    BaseRequest request = new BaseRequest(index, new CompletableFuture<>());
    requests.add(request);
    return request.outcome();
  }

  /// Makes the next step archive the remaining changes, after which no more steps run. Every member
  /// calls this once its clients have drained, even one that is not the writer. When a whole
  /// cluster shuts down, the other members may accept writes after the writer has stopped.
  ///
  /// @return a future that completes when the attempt is over, whether or not it has succeeded
  CompletableFuture<Void> stop() {
    if (config.interval().isPositive()) {
      isStopping = true;
    } else {
      flushed.complete(null);
    }
    return flushed;
  }

  Config config() {
    return config;
  }

  /// Returns empty unless this member is the writer.
  Optional<Status> status() {
    OptionalLong sinceNanos = writerSinceNanos;
    if (sinceNanos.isEmpty()) {
      return Optional.empty();
    }
    long writerMillis = since(sinceNanos.getAsLong()).toMillis();
    return Optional.of(
        writerState
            .progress()
            .map(it -> toStatus(it, writerMillis))
            .orElse(new Status("", false, writerMillis, 0, Optional.empty())));
  }

  private Status toStatus(Progress progress, long writerMillis) {
    boolean isRestorable = false;
    long ageMillis = writerMillis;
    if (progress.verifiedNanos().isPresent()
        && (progress.caughtUpNanos().isPresent() || !config.interval().isPositive())) {
      Duration sinceListing = since(progress.verifiedNanos().getAsLong());
      isRestorable =
          !progress.hasListingFailed()
              && sinceListing.compareTo(progress.checkInterval().plus(MAX_CHECK_DELAY)) < 0;
      long writtenMillis =
          progress.caughtUpNanos().isPresent()
              ? since(progress.caughtUpNanos().getAsLong()).toMillis()
              : Math.max(0, sources.clock().millis() - progress.base().orElseThrow().timeMillis());
      ageMillis = isRestorable ? writtenMillis : Math.max(writtenMillis, sinceListing.toMillis());
    }
    return new Status(
        progress.timeline(),
        isRestorable,
        ageMillis,
        progress.revision().orElse(0L),
        progress.base());
  }

  /// Returns why this member currently cannot use the archive, as in "cannot list the archive: …",
  /// or an empty string if it can.
  String error() {
    return writerState.error();
  }

  boolean isPruningSuspended() {
    return !sources.settings().get().allowsPruning();
  }

  /// Returns the number of attempts that have failed.
  long failures() {
    return writerState.failures();
  }

  /// Returns how many gaps have been found: lost objects, history that was dropped before it was
  /// archived, or objects from another cluster.
  long gaps() {
    return writerState.gap().map(Gap::number).orElse(0L);
  }

  /// Returns the cause of the latest gap, if it was found within the shortest interval between
  /// bases.
  Optional<String> recentGap() {
    return writerState
        .gap()
        .filter(it -> since(it.nanos()).compareTo(config.schedule().minInterval()) < 0)
        .map(Gap::cause);
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(sources.nanoClock().getAsLong() - nanos);
  }
}
