package io.kvorum.replica.read;

import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// A linearizable read that has not completed.
///
/// It is in exactly one list at a time: the unconfirmed reads, or the applied-index queue. The
/// thread that removes it, under that list's lock, completes it, so it completes exactly once.
final class PendingRead {
  private final Executor eventLoop;
  private final Requirement requirement;
  private final LinearizableReads.Callback callback;
  private final long arrivalNanos;
  private final AtomicInteger pendingCount;

  /// @param pendingCount the number of pending reads, which already includes this one
  PendingRead(
      Executor eventLoop,
      Requirement requirement,
      LinearizableReads.Callback callback,
      long arrivalNanos,
      AtomicInteger pendingCount) {
    this.eventLoop = eventLoop;
    this.requirement = requirement;
    this.callback = callback;
    this.arrivalNanos = arrivalNanos;
    this.pendingCount = pendingCount;
  }

  void complete(CallbackBatch tasks) {
    pendingCount.decrementAndGet();
    tasks.add(eventLoop, callback::onReadReady);
  }

  boolean waitsForEntries() {
    return requirement != Requirement.CONFIRMED;
  }

  /// Completes this read if it belongs to a lease request. If this returns true, the caller must
  /// remove the read from its list.
  boolean completeIfLeaseRequest(CallbackBatch tasks) {
    boolean isLeaseRequest = requirement == Requirement.LEASES;
    if (isLeaseRequest) {
      complete(tasks);
    }
    return isLeaseRequest;
  }

  void fail(ReadFailure failure, CallbackBatch tasks) {
    pendingCount.decrementAndGet();
    tasks.add(eventLoop, () -> callback.onFailure(failure));
  }

  /// Fails this read if it has waited for `timeoutNanos`. If this returns true, the caller must
  /// remove the read from its list.
  boolean failIfTimedOut(
      ReadFailure failure, long timeoutNanos, long nowNanos, CallbackBatch tasks) {
    boolean timedOut = nowNanos - arrivalNanos >= timeoutNanos;
    if (timedOut) {
      fail(failure, tasks);
    }
    return timedOut;
  }
}
