package io.kvorum.replica.integrity;

import io.kvorum.common.FileOperations;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.CheckpointVerifier;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.StateHashes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Verifies this member's log and database on the `scrub` thread, according to a [ScrubSchedule]
/// (decision 19).
///
/// It reads a checkpoint, which shares the database's files but not its block cache. A corrupt file
/// is reported to the [CorruptionLatch], and data that was altered without invalidating a checksum
/// to the [DivergenceMonitor].
///
/// Thread-safe, except that [#tick] must be called from a single thread.
public final class Scrubber implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Scrubber.class);

  /// How often the source of a repair polls peers that have not reached its snapshot yet.
  private static final int CONFIRMATION_ATTEMPTS = 25;

  private static final Duration CONFIRMATION_BACKOFF = Duration.ofMillis(200);

  private final MemberStorage storage;
  private final DivergenceMonitor monitor;
  private final CorruptionLatch corruption;
  private final CheckIntervals intervals;
  private final Sources sources;
  private final Consumer<Throwable> onFailure;
  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(Threads.factory("scrub"));
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile boolean isRunning;
  private volatile long lastSuccessMillis;
  private long lastStartMillis; // this and the next field are confined to the ticking thread
  private long scrubbedCompaction;

  /// The inputs that decide when a scrub runs.
  ///
  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param isDiskNearlyFull whether to postpone or abandon a scrub, which delays freeing files
  public record Sources(
      Supplier<ClusterState> cluster,
      BooleanSupplier isDiskNearlyFull,
      LongSupplier nanoClock,
      InstantSource wallClock) {}

  /// @param onFailure stops the member
  public Scrubber(
      MemberStorage storage,
      DivergenceMonitor monitor,
      CorruptionLatch corruption,
      CheckIntervals intervals,
      Sources sources,
      Consumer<Throwable> onFailure) {
    this.storage = storage;
    this.monitor = monitor;
    this.corruption = corruption;
    this.intervals = intervals;
    this.scrubbedCompaction = storage.store().compactedRevision();
    this.sources = sources;
    this.onFailure = onFailure;
    this.lastSuccessMillis = storage.directory().lastScrubMillis();
    this.lastStartMillis = lastSuccessMillis;
  }

  /// Returns the time between scrubs, which is zero if they are disabled.
  public Duration interval() {
    return intervals.scrub();
  }

  /// Returns the Unix time at which the last scrub that found nothing was scheduled, or else at
  /// which the data directory was created.
  public long lastSuccessMillis() {
    return lastSuccessMillis;
  }

  /// Returns whether this member has a corrupt file, and runs only because the cluster needs it.
  public boolean hasFoundCorruption() {
    return corruption.isSet();
  }

  /// Starts a scrub if one is due. Called a few times per second.
  public void tick() {
    corruption.tick();
    List<Long> members =
        sources.cluster().get().membership().getMembersList().stream()
            .map(member -> member.getId())
            .toList();
    int position = members.indexOf(storage.self().value());
    long compaction = storage.store().compactedRevision();
    Duration interval =
        compaction > scrubbedCompaction ? intervals.scrubAfterCompaction() : intervals.scrub();
    if (interval.isZero()
        || isRunning
        || position < 0
        || sources.isDiskNearlyFull().getAsBoolean()) {
      return;
    }
    OptionalLong turn =
        new ScrubSchedule(interval, position, members.size())
            .dueTurn(sources.wallClock().millis(), lastStartMillis);
    if (turn.isPresent()) {
      lastStartMillis = turn.getAsLong();
      scrubbedCompaction = compaction;
      isRunning = true;
      try {
        executor.execute(() -> run(turn.getAsLong()));
      } catch (RejectedExecutionException e) {
        // The member is shutting down.
      }
    }
  }

  private void run(long turnMillis) {
    long startNanos = sources.nanoClock().getAsLong();
    try {
      if (scrub()) {
        corruption.clear();
        storage.directory().recordScrub(turnMillis);
        lastSuccessMillis = turnMillis;
        log.atInfo()
            .addKeyValue("millis", (sources.nanoClock().getAsLong() - startNanos) / 1_000_000)
            .log("finished scrub");
      }
    } catch (CancellationException e) {
      log.atInfo().addKeyValue("reason", e.getMessage()).log("abandoned scrub");
    } catch (IOException e) {
      log.atWarn().setCause(e).log("failed to complete scrub");
    } catch (RuntimeException | Error e) {
      onFailure.accept(e);
    } finally {
      isRunning = false;
    }
  }

  /// Returns whether everything is intact.
  private boolean scrub() throws IOException {
    ScrubThrottle throttle = new ScrubThrottle(sources.nanoClock(), this::pause);
    Runnable betweenSteps =
        () -> {
          checkOpen();
          if (sources.isDiskNearlyFull().getAsBoolean()) {
            throw new CancellationException("the disk is nearly full");
          }
          throttle.maybePause();
        };
    try {
      storage.openedLog().log().verify(betweenSteps);
    } catch (UnusableLogException e) {
      corruption.set(e);
      return false;
    } catch (IOException e) {
      checkOpen(); // an interrupt closes the file
      if (StorageException.kindOf(e) == StorageException.Kind.TOO_MANY_OPEN_FILES) {
        throw e;
      }
      onFailure.accept(e);
      return false;
    }
    StateHashes database = monitor.database();
    Path checkpoint = storage.tempDirectory().resolve("scrub");
    try {
      FileOperations.deleteTree(checkpoint);
      storage.store().checkpoint(checkpoint);
      return verify(database, checkpoint, betweenSteps);
    } catch (StoreOpenException | StorageException e) {
      onUnreadable(e);
      throw new IOException(e);
    } finally {
      FileOperations.deleteTree(checkpoint);
    }
  }

  /// Verifies a checkpoint of `database`, reports any damage, and returns whether it is intact.
  private boolean verify(StateHashes database, Path checkpoint, Runnable betweenSteps)
      throws IOException {
    try {
      Optional<String> alteration = findAlteration(checkpoint, betweenSteps);
      alteration.ifPresent(description -> monitor.onAltered(database, description));
      return alteration.isEmpty();
    } catch (StoreOpenException | StorageException e) {
      if (database.equals(monitor.database())) {
        onUnreadable(e);
      }
      throw new IOException(e);
    }
  }

  private Optional<String> findAlteration(Path checkpoint, Runnable betweenSteps)
      throws IOException {
    return CheckpointVerifier.scrub(checkpoint, storage.tempDirectory(), betweenSteps)
        .or(() ->
            storage.store().hasIntactMetadata()
                ? Optional.empty()
                : Optional.of(
                    "the leases, users, roles or cluster metadata do not match their hash"));
  }

  /// Runs etcd's initial corruption check: scrubs the database at full speed on the calling thread,
  /// and compares the state hash with the peers that respond.
  ///
  /// @return what is inconsistent, if anything
  /// @throws StorageException if a file is corrupt or unreadable
  public Optional<String> findInconsistency() throws IOException {
    Path checkpoint = storage.tempDirectory().resolve("initial-check");
    try {
      storage.store().checkpoint(checkpoint);
      return findAlteration(checkpoint, this::checkOpen)
          .or(() -> monitor.compare().join().difference());
    } finally {
      FileOperations.deleteTree(checkpoint);
    }
  }

  private void onUnreadable(RuntimeException failure) {
    if (StorageException.kindOf(failure) == StorageException.Kind.CORRUPTION) {
      corruption.set(failure);
    } else {
      storage.store().onCheckpointFailure(failure);
    }
  }

  /// Checks that a checkpoint of this member is fit to repair another one (raft-S12): it is intact,
  /// and a majority of the voters has the same state hash at or after its index. Blocks for as long
  /// as an unthrottled scrub takes. Damage is reported as if a scrub had found it.
  ///
  /// @throws IOException if the checkpoint must not be used
  public void verifySource(Path checkpoint, long appliedIndex) throws IOException {
    if (corruption.isSet()) {
      throw new IOException("this member has a corrupt file too");
    }
    StateHashes database = monitor.database();
    if (database.startIndex() > appliedIndex) {
      throw new IOException("a snapshot has replaced this member's state");
    }
    try {
      if (!verify(database, checkpoint, this::checkOpen)) {
        throw new IOException("this member's stored data has been altered");
      }
      for (int attempt = 0; attempt < CONFIRMATION_ATTEMPTS; attempt++) {
        if (monitor.compare().get().confirms(appliedIndex) && database.equals(monitor.database())) {
          return;
        }
        pause(CONFIRMATION_BACKOFF.toNanos());
      }
      throw new IOException(
          "no majority of the voters confirms this member's state, and a voter that has copied it does not count;"
              + " if all of them are running, replace the damaged member");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while confirming this member's state", e);
    } catch (CancellationException | ExecutionException e) {
      throw new IOException("failed to verify this member's state", e);
    }
  }

  private void pause(long nanos) {
    try {
      var unused = closed.await(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    checkOpen();
  }

  private void checkOpen() {
    if (closed.getCount() == 0 || Thread.currentThread().isInterrupted()) {
      throw new CancellationException("the member is shutting down");
    }
  }

  /// Abandons a running scrub after its current file or row, and waits for the thread to exit.
  @Override
  public void close() {
    closed.countDown();
    executor.close();
  }
}
