package io.kvorum.replica.data;

import io.kvorum.common.ErrorMessages;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreErasure;
import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import io.kvorum.raft.node.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/// Erases purged history from a member's files, and checks that it is gone (decision 25).
/// Thread-safe.
///
/// A member does not know which bytes are secret, so it cannot search for them. It replaces every
/// file that could hold them, and then checks that none of the old files is left:
///
/// 1. Seal the log, so that all entries so far are in segments that are no longer written.
/// 2. Apply and flush those entries, and replace the store's files; see [StoreErasure].
/// 3. Wait for the backups, checks, and snapshots that can have copied the old files to end.
/// 4. Drop the sealed segments.
///
/// The log goes last for the sake of the followers. They have the duration of the rewrite to fetch
/// its entries, and one that needs a snapshot after all gets it from the erased store. An attempt
/// keeps no state on disk. If it fails, or the member crashes, the next one starts over.
public final class HistoryEraser {
  /// How long a step may go without progress. Ordinary reads and deletions end much sooner, and a
  /// stalled client may never end, so waiting longer would only delay the report.
  private static final Duration MAX_STALL = Duration.ofSeconds(5);

  /// The same for copies of the store. A checkpoint that has been reserved for a follower, and then
  /// not been sent, is deleted by itself after ten seconds.
  private static final Duration MAX_COPY_STALL = Duration.ofSeconds(15);

  /// Only a hung or stopped log takes this long.
  private static final Duration LOG_TIMEOUT = Duration.ofMinutes(1);

  private static final long POLL_MILLIS = 20;

  private final DataDirectory directory;
  private final MvccStore store;
  private final RaftNode raft;
  private final Runnable abandonTransfers;
  private final LongSupplier nanoClock;
  private final AtomicBoolean isRunning = new AtomicBoolean();

  /// @param abandonTransfers releases the checkpoints of interrupted snapshot transfers
  public HistoryEraser(
      MemberStorage storage, RaftNode raft, Runnable abandonTransfers, LongSupplier nanoClock) {
    this.directory = storage.directory();
    this.store = storage.store();
    this.raft = raft;
    this.abandonTransfers = abandonTransfers;
    this.nanoClock = nanoClock;
  }

  /// Erases what the purges that this member has applied have dropped. Can take minutes.
  ///
  /// @return the quarantined copies of the member's data. Any of them can be the last good one, so
  ///   only an operator deletes them
  public List<Path> erase() throws NotErasedException, InterruptedException {
    if (!isRunning.compareAndSet(false, true)) {
      throw new NotErasedException("an earlier purge is still erasing the files");
    }
    try {
      eraseLiveFiles();
      return directory.retainedCopies();
    } catch (IOException | UncheckedIOException | CancellationException e) {
      throw new NotErasedException(ErrorMessages.of(e));
    } finally {
      isRunning.set(false);
    }
  }

  /// @throws InsufficientSpaceException if the disk has no room for a copy of the store
  private void eraseLiveFiles() throws NotErasedException, IOException, InterruptedException {
    long sealedIndex =
        get(raft.sealLog())
            .orElseThrow(() -> new NotErasedException("the log's disk has no room for a segment"));
    awaitZero(
        () -> Math.max(0, sealedIndex - store.appliedIndex()),
        "the log has entries that are not applied yet");

    abandonTransfers.run();
    StoreErasure erasure = store.beginErasure();
    awaitZero(
        () -> erasure.hasEarlierReads() ? 1 : 0,
        "a read or watch that began before the purge is still open; see `kvorum ctl clients`");
    erasure.replaceFiles();
    awaitZero(() -> erasure.remainingFiles().size(), "the store's old files are still in use");

    if (!reachesZero(() -> directory.temporaryCopies().size(), MAX_COPY_STALL)) {
      throw new NotErasedException(
          "a backup, a check, or a snapshot is still using " + directory.temporaryCopies());
    }

    long durableIndex = Math.min(sealedIndex, store.durableIndex());
    awaitZero(
        () -> get(raft.discardSealedLog(durableIndex)) ? 0 : 1,
        "the log's old segments could not be dropped yet");
    var unused = erasure.remainingFiles(); // throws if a snapshot has been installed meanwhile
  }

  /// The amount of work that a step has left.
  private interface Backlog {
    long measure() throws NotErasedException, IOException, InterruptedException;
  }

  private void awaitZero(Backlog backlog, String failure)
      throws NotErasedException, IOException, InterruptedException {
    if (!reachesZero(backlog, MAX_STALL)) {
      throw new NotErasedException(failure);
    }
  }

  /// Waits for as long as the backlog shrinks.
  private boolean reachesZero(Backlog backlog, Duration maxStall)
      throws NotErasedException, IOException, InterruptedException {
    long lowest = Long.MAX_VALUE;
    long progressNanos = 0;
    for (long left = backlog.measure(); left > 0; left = backlog.measure()) {
      if (left < lowest) {
        lowest = left;
        progressNanos = nanoClock.getAsLong();
      } else if (nanoClock.getAsLong() - progressNanos > maxStall.toNanos()) {
        return false;
      }
      Thread.sleep(POLL_MILLIS);
    }
    return true;
  }

  private static <T> T get(Future<T> result) throws NotErasedException, InterruptedException {
    try {
      return result.get(LOG_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new NotErasedException("the log does not respond");
    }
  }
}
