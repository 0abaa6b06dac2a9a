package io.kvorum.replica.read;

import io.kvorum.replica.proposal.LoopTasks;
import io.kvorum.replica.read.LinearizableReads.Need;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// A linearizable read that has not completed.
///
/// It is in exactly one list at a time: the next round, the in-flight round, or the applied-index
/// queue. The thread that removes it, under that list's lock, completes it, so it completes exactly
/// once.
final class PendingRead {
  private final Executor loop;
  private final Need need;
  private final LinearizableReads.Callback callback;
  private final long arrivedNanos;
  private final AtomicInteger pending;

  /// @param pending the number of pending reads, which already includes this one
  PendingRead(
      Executor loop,
      Need need,
      LinearizableReads.Callback callback,
      long arrivedNanos,
      AtomicInteger pending) {
    this.loop = loop;
    this.need = need;
    this.callback = callback;
    this.arrivedNanos = arrivedNanos;
    this.pending = pending;
  }

  void succeed(LoopTasks tasks) {
    pending.decrementAndGet();
    tasks.add(loop, callback::ready);
  }

  /// Completes this read if it belongs to a lease request. If this returns true, the caller must
  /// remove the read from its list.
  boolean succeedIfLeaseRequest(LoopTasks tasks) {
    boolean isLeaseRequest = need == Need.LEASES;
    if (isLeaseRequest) {
      succeed(tasks);
    }
    return isLeaseRequest;
  }

  void fail(ReadFailure failure, LoopTasks tasks) {
    pending.decrementAndGet();
    tasks.add(loop, () -> callback.failed(failure));
  }

  /// Fails this read if it has waited for `timeoutNanos`. If this returns true, the caller must
  /// remove the read from its list.
  boolean failIfOverdue(long timeoutNanos, long nowNanos, LoopTasks tasks) {
    boolean overdue = nowNanos - arrivedNanos >= timeoutNanos;
    if (overdue) {
      fail(ReadFailure.TIMED_OUT, tasks);
    }
    return overdue;
  }
}
