package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.read.LinearizableReads;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Keeps an archive up to date with a member's store, and reports what listings of it have shown
/// (decision 27). It runs an [ArchiveWriter] in the background, so a failure only makes the archive
/// fall behind.
///
/// [#tick] runs on the `clock` thread and performs no I/O. It starts one step of the writer at a
/// time, and each step publishes a [WriterState]. The other methods are thread-safe.
final class Archiver {
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);
  private static final int MIN_CHECKS_PER_BASE = 4;
  private static final int MAX_CHECKS_PER_BASE = 60;

  /// How long a listing may be overdue before the last one no longer counts.
  private static final Duration MAX_CHECK_DELAY = Duration.ofSeconds(30);

  private final Config config;
  private final Sources sources;
  private final ArchiveWriter writer;
  private final CompletableFuture<Void> flushed = new CompletableFuture<>();
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);
  private boolean hasLostWriterRole;
  private volatile boolean isStopping;
  private volatile OptionalLong writerSinceNanos = OptionalLong.empty();
  private volatile WriterState writerState;

  /// Where and how often to archive.
  ///
  /// @param compression applies only to segments
  /// @param interval the time between segments, or zero for none
  /// @param minAge for how long a base must have been there before it replaces earlier objects
  record Config(
      ObjectStore store,
      Optional<Compression> compression,
      Optional<Encryption> encryption,
      Duration interval,
      Duration baseInterval,
      int retainedBases,
      Duration minAge) {
    /// Returns the [Encryption#keyId], or an empty string without encryption.
    String keyId() {
      return encryption.map(Encryption::keyId).orElse("");
    }

    /// Returns the time between listings, whose cost grows with the time between bases.
    Duration checkInterval() {
      Duration usual =
          Collections.min(List.of(CHECK_INTERVAL, baseInterval.dividedBy(MIN_CHECKS_PER_BASE)));
      return Collections.max(List.of(usual, baseInterval.dividedBy(MAX_CHECKS_PER_BASE)));
    }

    /// Returns whether the members take turns, as they do with a bucket.
    boolean isShared() {
      return store.directory().isEmpty();
    }

    /// Returns the configuration with which a member writes.
    Config forMember(String name) {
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
                      retainedBases,
                      minAge))
          .orElse(this);
    }
  }

  /// The parts of a member that the archiver uses.
  ///
  /// @param isWriter whether this member is to write the archive now
  /// @param hasLeader false if the member may be missing writes, because it is cut off
  /// @param tempDirectory a private directory that is emptied on every startup
  /// @param agesFile where [BaseAges] are kept across restarts
  /// @param executor must be able to run two tasks at once
  record Sources(
      MvccStore store,
      OnlineBackupSource backups,
      MemberId self,
      Incarnation incarnation,
      Supplier<TermHistory> history,
      Supplier<PublishedSettings> settings,
      BooleanSupplier isWriter,
      BooleanSupplier hasLeader,
      LinearizableReads.Barrier readBarrier,
      Path tempDirectory,
      Path agesFile,
      Executor executor,
      InstantSource clock,
      LongSupplier nanoClock) {}

  /// What the writer has found in the archive.
  ///
  /// @param timeline empty until it has selected one
  /// @param isRestorable whether a recent listing has shown a complete chain for its recipients
  /// @param ageMillis a restore would lose at most this much time. Unless it is restorable, this is
  ///   the time since this member became the writer
  /// @param revision the last one in the segments, or 0
  record Status(
      String timeline,
      boolean isRestorable,
      long ageMillis,
      long revision,
      Optional<Base> latestBase) {}

  /// The writer's state after its last step.
  record WriterState(Optional<Progress> progress, String error, long failures, Optional<Gap> gap) {}

  record Progress(
      String timeline,
      Optional<Long> revision,
      Optional<Base> base,
      OptionalLong verifiedNanos,
      OptionalLong caughtUpNanos) {}

  /// A break in the archived history, such as a lost object, which requires a new base.
  record Gap(long number, String cause, long nanos) {}

  Archiver(Config config, Sources sources) {
    Invariant.check(sources.incarnation().isCommitted(), "the incarnation has no ID");
    this.config = config;
    this.sources = sources;
    this.writer = new ArchiveWriter(config, sources);
    this.writerState = writer.state();
  }

  /// Called a few times per second.
  void tick(long nowNanos) {
    boolean isWriter = sources.isWriter().getAsBoolean();
    writerSinceNanos =
        isWriter ? OptionalLong.of(writerSinceNanos.orElse(nowNanos)) : OptionalLong.empty();
    hasLostWriterRole |= !isWriter;
    if (config.interval().isPositive()) {
      writerState
          .progress()
          .flatMap(Progress::revision)
          .ifPresent(sources.store().undoWindow()::hold);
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

  /// Archives the remaining changes, and then nothing more. Every member does so once its clients
  /// have drained, because the writer may have stopped before them.
  ///
  /// @return completes when that has succeeded or failed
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
    Duration maxAge = config.checkInterval().plus(MAX_CHECK_DELAY);
    boolean isRestorable =
        progress.verifiedNanos().stream().anyMatch(nanos -> since(nanos).compareTo(maxAge) < 0)
            && (progress.caughtUpNanos().isPresent() || !config.interval().isPositive());
    long ageMillis = writerMillis;
    if (isRestorable) {
      ageMillis =
          progress.caughtUpNanos().isPresent()
              ? since(progress.caughtUpNanos().getAsLong()).toMillis()
              : Math.max(0, sources.clock().millis() - progress.base().orElseThrow().timeMillis());
    }
    return new Status(
        progress.timeline(),
        isRestorable,
        ageMillis,
        progress.revision().orElse(0L),
        progress.base());
  }

  /// Returns what this member cannot do, as in "cannot list the archive: …", or an empty string.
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

  /// Returns how often the archive has lost objects, missed history, or had another writer.
  long gaps() {
    return writerState.gap().map(Gap::number).orElse(0L);
  }

  /// Returns the cause of the last of the [#gaps], for one interval between bases.
  Optional<String> recentGap() {
    return writerState
        .gap()
        .filter(it -> since(it.nanos()).compareTo(config.baseInterval()) < 0)
        .map(Gap::cause);
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(sources.nanoClock().getAsLong() - nanos);
  }
}
