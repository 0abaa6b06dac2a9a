package io.kvorum.replica.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Serves lease requests from this member's local state, without contacting any other member. Only
/// the leader can renew a lease or report its remaining TTL; other members reject those requests
/// with [LeaseFailure#NOT_PRIMARY]. A deposed leader may not know that it is one, so a result must
/// not reach a client until [ForwardingLessor] has confirmed the term.
///
/// The leases are confined to the `apply` thread ([LeaseRequestHandler]), so this class, which runs
/// on event loops, submits tasks to it. A keep-alive has three steps:
///
/// 1. The `apply` thread renews the lease, so that it cannot expire during the next step.
/// 2. The request waits until the grants and revokes up to the commit index are known. Another
///    member may have applied one ahead of the leader, and already responded to a client.
/// 3. The `apply` thread renews the lease again, which gives the result.
///
/// Thread-safe.
public final class LocalLessor implements Lessor {
  private final LeaseRequestHandler leases;
  private final LeaseTaskQueue inbox;
  private final Supplier<RaftStatus> status;
  private final LeaseBarrier barrier;

  /// Backed by [LinearizableReads#whenLeasesKnown] in production and by a fake in tests.
  @FunctionalInterface
  public interface LeaseBarrier {
    /// Invokes `callback` on `eventLoop` once the grants and revokes up to `index` are known.
    void whenLeasesKnown(long index, Executor eventLoop, LinearizableReads.Callback callback);
  }

  /// @param status supplies the Raft node's latest published status
  public LocalLessor(
      LeaseRequestHandler leases,
      LeaseTaskQueue inbox,
      Supplier<RaftStatus> status,
      LeaseBarrier barrier) {
    this.leases = leases;
    this.inbox = inbox;
    this.status = status;
    this.barrier = barrier;
  }

  @Override
  public void keepAlive(LeaseId lease, Executor eventLoop, Callback<KeepAliveResult> callback) {
    LeaseTaskQueue.Task secondRenewal =
        nowNanos -> leases.keepAlive(lease, eventLoop, callback, nowNanos);
    Callback<KeepAliveResult> afterFirst =
        callback.chain(ignored -> submitWhenCurrent(eventLoop, callback, secondRenewal));
    LeaseTaskQueue.Task firstRenewal =
        nowNanos -> leases.keepAlive(lease, eventLoop, afterFirst, nowNanos);
    runIfLeader(eventLoop, callback, () -> submit(eventLoop, callback, firstRenewal));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor eventLoop, Callback<TimeToLiveResult> callback) {
    LeaseTaskQueue.Task lookup =
        nowNanos -> leases.timeToLive(lease, eventLoop, callback, nowNanos);
    runIfLeader(eventLoop, callback, () -> submitWhenCurrent(eventLoop, callback, lookup));
  }

  private void runIfLeader(Executor eventLoop, Callback<?> callback, Runnable action) {
    if (status.get().role() == RoleKind.LEADER) {
      action.run();
    } else {
      eventLoop.execute(() -> callback.onFailure(LeaseFailure.NOT_PRIMARY));
    }
  }

  /// Submits a task once the grants and revokes that are committed by now are known.
  private void submitWhenCurrent(
      Executor eventLoop, Callback<?> callback, LeaseTaskQueue.Task task) {
    barrier.whenLeasesKnown(
        status.get().commitIndex(),
        eventLoop,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {
            submit(eventLoop, callback, task);
          }

          @Override
          public void onFailure(ReadFailure failure) {
            callback.onFailure(LeaseFailure.of(failure));
          }
        });
  }

  /// Submits a request's task to the `apply` thread.
  private void submit(Executor eventLoop, Callback<?> callback, LeaseTaskQueue.Task task) {
    switch (inbox.offer(task)) {
      case ACCEPTED -> {}
      case FULL -> eventLoop.execute(() -> callback.onFailure(LeaseFailure.TOO_MANY_REQUESTS));
      case CLOSED -> eventLoop.execute(() -> callback.onFailure(LeaseFailure.STOPPED));
    }
  }
}
