package io.kvorum.replica.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Serves lease requests from this member's local state. Only the leader can renew a lease or
/// report its remaining TTL; other members reject those requests with [LeaseFailure#NOT_PRIMARY].
///
/// The leases are confined to the `apply` thread ([LeaseRequestHandler]), so this class, which runs
/// on event loops, submits tasks to it. A keep-alive has three steps:
///
/// 1. The `apply` thread renews the lease.
/// 2. The member confirms that it was still the leader after the renewal ([LeadershipVerifier]).
///    Any new leader therefore takes over after the renewal and resets the lease to its full TTL.
///    (A checkpoint could shorten it, but the renewal has cleared the checkpoint.) The lease thus
///    lasts at least as long as the TTL returned to the client. A stale leader fails this step, so
///    it never acknowledges a renewal that its successor is unaware of.
/// 3. The `apply` thread rechecks that the lease exists, because another member may have applied
///    its grant or revoke ahead of the leader and already responded to a client. After step 2, the
///    leader has applied everything committed before the keep-alive arrived.
///
/// Thread-safe.
public final class LocalLessor implements Lessor {
  private final LeaseRequestHandler leases;
  private final LeaseTaskQueue inbox;

  private final LeadershipVerifier leadershipVerifier;

  /// @param status supplies the Raft node's latest published status
  public LocalLessor(
      LeaseRequestHandler leases,
      LeaseTaskQueue inbox,
      Supplier<RaftStatus> status,
      LinearizableReads.Barrier reads) {
    this.leases = leases;
    this.inbox = inbox;

    this.leadershipVerifier = new LeadershipVerifier(status, reads);
  }

  @Override
  public void keepAlive(LeaseId lease, Executor eventLoop, Callback<KeepAliveResult> callback) {
    runIfLeader(
        eventLoop,
        callback,
        term -> new KeepAliveRequest(lease, term, eventLoop, callback).start());
  }

  @Override
  public void timeToLive(LeaseId lease, Executor eventLoop, Callback<TimeToLiveResult> callback) {
    LeaseTaskQueue.Task lookup =
        nowNanos -> leases.timeToLive(lease, eventLoop, callback, nowNanos);
    runIfLeader(
        eventLoop,
        callback,
        term ->
            leadershipVerifier.verify(
                term,
                eventLoop,
                readCallback(callback, () -> submit(eventLoop, callback, lookup))));
  }

  private void runIfLeader(Executor eventLoop, Callback<?> callback, LongConsumer action) {
    leadershipVerifier
        .term()
        .ifPresentOrElse(
            action, () -> eventLoop.execute(() -> callback.onFailure(LeaseFailure.NOT_PRIMARY)));
  }

  /// Submits a request's task to the `apply` thread.
  private void submit(Executor eventLoop, Callback<?> callback, LeaseTaskQueue.Task task) {
    switch (inbox.offer(task)) {
      case ACCEPTED -> {}
      case FULL -> eventLoop.execute(() -> callback.onFailure(LeaseFailure.TOO_MANY_REQUESTS));
      case CLOSED -> eventLoop.execute(() -> callback.onFailure(LeaseFailure.STOPPED));
    }
  }

  /// Returns a callback that runs `next` once the read is ready, and fails the request if the read
  /// fails.
  private static LinearizableReads.Callback readCallback(Callback<?> callback, Runnable next) {
    return new LinearizableReads.Callback() {
      @Override
      public void onReadReady() {
        next.run();
      }

      @Override
      public void onFailure(ReadFailure failure) {
        callback.onFailure(
            switch (failure) {
              case NO_LEADER -> LeaseFailure.NO_LEADER;
              case TIMED_OUT -> LeaseFailure.TIMED_OUT;
              case LEADER_CHANGED -> LeaseFailure.LEADER_CHANGED;
              case TOO_MANY_REQUESTS -> LeaseFailure.TOO_MANY_REQUESTS;
              case STOPPED -> LeaseFailure.STOPPED;
            });
      }
    };
  }

  /// A keep-alive that this member serves as the leader of `term`.
  private final class KeepAliveRequest {
    private final LeaseId lease;
    private final long term;
    private final Executor eventLoop;
    private final Callback<KeepAliveResult> callback;

    KeepAliveRequest(
        LeaseId lease, long term, Executor eventLoop, Callback<KeepAliveResult> callback) {
      this.lease = lease;
      this.term = term;
      this.eventLoop = eventLoop;
      this.callback = callback;
    }

    void start() {
      renew(first -> confirmLeadership(() -> renew(second -> complete(first, second))));
    }

    /// The second renewal checks that the lease still exists. It needs its own leadership
    /// confirmation only if the first renewal did not find the lease, because its result then
    /// becomes the response.
    private void complete(KeepAliveResult first, KeepAliveResult second) {
      switch (second) {
        case KeepAliveResult.NotFound notFound -> callback.onSuccess(notFound);
        case KeepAliveResult.Renewed renewed -> {
          if (first instanceof KeepAliveResult.Renewed) {
            callback.onSuccess(first);
          } else {
            confirmLeadership(() -> callback.onSuccess(renewed));
          }
        }
      }
    }

    private void renew(Consumer<KeepAliveResult> next) {
      submit(
          eventLoop,
          callback,
          nowNanos -> leases.keepAlive(lease, eventLoop, callback.chain(next), nowNanos));
    }

    private void confirmLeadership(Runnable next) {
      leadershipVerifier.verify(term, eventLoop, readCallback(callback, next));
    }
  }
}
