package io.kvorum.replica.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.Invariant;
import io.kvorum.replica.proposal.CallbackBatch;
import java.util.Comparator;
import java.util.PriorityQueue;

/// The last log index whose effects are visible to readers, and the reads that are waiting for it
/// to reach their read index.
///
/// Lease requests only wait for the *lookahead index*: the last committed entry that the applier
/// has scanned for lease revocations, so a slow command does not block keep-alives (decision 9).
///
/// Only the `apply` thread advances the indexes; any thread can read them. Callbacks never run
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

  /// Publishes `newIndex` as the new index and adds the callbacks of the unblocked reads to
  /// `tasks`.
  public void advanceTo(long newIndex, CallbackBatch tasks) {
    Invariant.check(newIndex >= index, "applied index regressed from %d to %d", index, newIndex);
    synchronized (lock) {
      index = newIndex;
      while (!queue.isEmpty() && queue.element().index() <= newIndex) {
        queue.remove().read().complete(tasks);
      }
    }
  }

  /// Publishes that the entries up to `scannedIndex` have been scanned for lease revocations. Adds
  /// the callbacks of the lease requests that were waiting for this to `tasks`.
  public void advanceLookaheadTo(long scannedIndex, CallbackBatch tasks) {
    if (scannedIndex == lookaheadIndex) {
      return;
    }
    synchronized (lock) {
      lookaheadIndex = scannedIndex;
      queue.removeIf(
          waiter -> waiter.index() <= scannedIndex && waiter.read().completeIfLeaseRequest(tasks));
    }
  }

  /// Adds the read's callback to `tasks` if its requirement is met up to `readIndex`, and queues
  /// the read otherwise.
  void completeOrEnqueue(long readIndex, PendingRead read, CallbackBatch tasks) {
    synchronized (lock) {
      if (readIndex > index && read.waitsForEntries()) {
        if (readIndex > lookaheadIndex || !read.completeIfLeaseRequest(tasks)) {
          queue.add(new WaitingRead(readIndex, read));
        }
        return;
      }
    }
    read.complete(tasks);
  }

  /// Fails reads that have waited for `timeoutNanos` and adds their callbacks to `tasks`.
  void failTimedOut(ReadFailure failure, long timeoutNanos, long nowNanos, CallbackBatch tasks) {
    synchronized (lock) {
      queue.removeIf(
          waiter -> waiter.read().failIfTimedOut(failure, timeoutNanos, nowNanos, tasks));
    }
  }

  /// Fails all waiting reads and adds their callbacks to `tasks`.
  void failAll(ReadFailure failure, CallbackBatch tasks) {
    synchronized (lock) {
      queue.forEach(waiter -> waiter.read().fail(failure, tasks));
      queue.clear();
    }
  }

  private record WaitingRead(long index, PendingRead read) {}
}
