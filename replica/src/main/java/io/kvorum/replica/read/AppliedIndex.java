package io.kvorum.replica.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.invariant.Invariant;
import io.kvorum.replica.proposal.LoopTasks;
import java.util.Comparator;
import java.util.PriorityQueue;

/// The last log index whose effects are visible to readers, and the reads that are waiting for it
/// to reach their read index.
///
/// Lease requests only wait for the *lookahead index*: the last committed entry that the applier
/// has scanned for lease revocations. That lets keep-alives overtake a slow command (decision 19).
///
/// Only the `apply` thread advances the indexes; any thread may read them. Callbacks never run
/// under the lock.
public final class AppliedIndex {
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final PriorityQueue<WaitingRead> queue =
      new PriorityQueue<>(Comparator.comparingLong(WaitingRead::index));

  private volatile long index;
  private volatile long lookaheadIndex;

  public AppliedIndex(long index) {
    this.index = index;
  }

  public long get() {
    return index;
  }

  public boolean hasWaitingReads() {
    synchronized (lock) {
      return !queue.isEmpty();
    }
  }

  /// Publishes `applied` as the new index and adds the callbacks of the unblocked reads to `tasks`.
  public void advanceTo(long applied, LoopTasks tasks) {
    Invariant.check(applied >= index, "applied index regressed from %d to %d", index, applied);
    synchronized (lock) {
      index = applied;
      while (!queue.isEmpty() && queue.element().index() <= applied) {
        queue.remove().read().succeed(tasks);
      }
    }
  }

  /// Publishes that the entries up to `scanned` have been scanned for lease revocations. Adds the
  /// callbacks of the lease requests that were waiting for this to `tasks`.
  public void advanceLookaheadTo(long scanned, LoopTasks tasks) {
    if (scanned == lookaheadIndex) {
      return;
    }
    synchronized (lock) {
      lookaheadIndex = scanned;
      queue.removeIf(
          waiting -> waiting.index() <= scanned && waiting.read().succeedIfLeaseRequest(tasks));
    }
  }

  /// Adds the read's callback to `tasks` if `atIndex` has been applied, and queues the read
  /// otherwise.
  void release(long atIndex, PendingRead read, LoopTasks tasks) {
    synchronized (lock) {
      if (atIndex > index) {
        if (atIndex > lookaheadIndex || !read.succeedIfLeaseRequest(tasks)) {
          queue.add(new WaitingRead(atIndex, read));
        }
        return;
      }
    }
    read.succeed(tasks);
  }

  /// Fails reads that have waited for `timeoutNanos` and adds their callbacks to `tasks`.
  void failOverdue(long timeoutNanos, long nowNanos, LoopTasks tasks) {
    synchronized (lock) {
      queue.removeIf(waiting -> waiting.read().failIfOverdue(timeoutNanos, nowNanos, tasks));
    }
  }

  /// Fails all waiting reads and adds their callbacks to `tasks`.
  void failAll(ReadFailure failure, LoopTasks tasks) {
    synchronized (lock) {
      queue.forEach(waiting -> waiting.read().fail(failure, tasks));
      queue.clear();
    }
  }

  private record WaitingRead(long index, PendingRead read) {}
}
