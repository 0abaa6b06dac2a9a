package io.kvorum.replica.read;

import io.kvorum.replica.proposal.LoopTasks;
import io.kvorum.replica.read.LinearizableReads.Need;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// One read between its arrival and its outcome.
///
/// It is in one list at a time: the reads of the next round, those of the outstanding round, or
/// those that wait for the applied index. Whoever removes it from its list, under the lock of that
/// list, completes it. So it is completed only once.
final class PendingRead {
  private final Executor loop;
  private final Need need;
  private final LinearizableReads.Callback callback;
  private final long arrivedNanos;
  private final AtomicInteger pending;

  /// @param pending the number of waiting reads, which includes this one already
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

  /// Fails this read if it has waited for `timeoutNanos`. Returns whether it did; the caller must
  /// then remove it from its list.
  boolean failIfOverdue(long timeoutNanos, long nowNanos, LoopTasks tasks) {
    boolean overdue = nowNanos - arrivedNanos >= timeoutNanos;
    if (overdue) {
      fail(ReadFailure.TIMED_OUT, tasks);
    }
    return overdue;
  }
}
