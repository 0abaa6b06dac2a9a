package io.kvorum.replica.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.read.LeadershipProof;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Answers lease requests from the state of this member. Only the leader can renew a lease and tell
/// its remaining time. Other members refuse that with [LeaseFailure#NOT_PRIMARY].
///
/// The leases belong to the thread `apply` ([LeaseKeeper]). This class runs on event loops and
/// sends tasks to that thread. A keep-alive takes three steps:
///
/// 1. The thread `apply` renews the lease.
/// 2. The member proves that it was still the leader after the renewal ([LeadershipProof]). The
///    next leader therefore takes over after the renewal, and then gives the lease its full TTL
///    again. (A checkpoint could shorten it, but the renewal has cleared the checkpoint.) So the
///    lease lives at least as long as the client is told. A leader that was deposed without
///    noticing gets no proof, so it never confirms a renewal that its successor does not know.
/// 3. The thread `apply` checks again whether the lease exists. Another member may have applied the
///    grant or the revoke of the lease before the leader did, and may have told a client. After the
///    proof, the leader knows the effect of everything that was committed before the keep-alive
///    arrived.
///
/// Safe for any thread.
public final class LocalLessor implements Lessor {
  private final LeaseKeeper leases;
  private final LeaseTaskQueue inbox;

  private final LeadershipProof proof;

  /// @param status returns the status that the member's Raft node has published last
  public LocalLessor(
      LeaseKeeper leases,
      LeaseTaskQueue inbox,
      Supplier<RaftStatus> status,
      LinearizableReads.Gate reads) {
    this.leases = leases;
    this.inbox = inbox;

    this.proof = new LeadershipProof(status, reads);
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    asLeader(loop, callback, term -> new KeepAliveRequest(lease, term, loop, callback).start());
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    LeaseTaskQueue.Task look = nowNanos -> leases.timeToLive(lease, loop, callback, nowNanos);
    asLeader(
        loop,
        callback,
        term -> proof.prove(term, loop, then(callback, () -> ask(loop, callback, look))));
  }

  @Override
  public void leases(Executor loop, Callback<List<ListedLease>> callback) {
    ask(loop, callback, ignored -> answer(loop, callback, leases.list()));
  }

  private void asLeader(Executor loop, Callback<?> callback, LongConsumer requestInTerm) {
    proof
        .term()
        .ifPresentOrElse(
            requestInTerm, () -> loop.execute(() -> callback.failed(LeaseFailure.NOT_PRIMARY)));
  }

  /// Queues a task of a request for the thread `apply`.
  private void ask(Executor loop, Callback<?> callback, LeaseTaskQueue.Task task) {
    switch (inbox.offer(task)) {
      case ACCEPTED -> {}
      case FULL -> loop.execute(() -> callback.failed(LeaseFailure.TOO_MANY_REQUESTS));
      case CLOSED -> loop.execute(() -> callback.failed(LeaseFailure.STOPPED));
    }
  }

  private static <T> void answer(Executor loop, Callback<T> callback, T answer) {
    loop.execute(() -> callback.answered(answer));
  }

  /// Returns a callback that runs `next` when the read is ready. If the read fails, the request
  /// fails.
  private static LinearizableReads.Callback then(Callback<?> callback, Runnable next) {
    return new LinearizableReads.Callback() {
      @Override
      public void ready() {
        next.run();
      }

      @Override
      public void failed(ReadFailure failure) {
        callback.failed(
            switch (failure) {
              case TIMED_OUT -> LeaseFailure.TIMED_OUT;
              case LEADER_CHANGED -> LeaseFailure.LEADER_CHANGED;
              case TOO_MANY_REQUESTS -> LeaseFailure.TOO_MANY_REQUESTS;
              case STOPPED -> LeaseFailure.STOPPED;
            });
      }
    };
  }

  /// A keep-alive that this member answers as the leader of `term`.
  private final class KeepAliveRequest {
    private final LeaseId lease;
    private final long term;
    private final Executor loop;
    private final Callback<KeepAliveResult> callback;

    KeepAliveRequest(LeaseId lease, long term, Executor loop, Callback<KeepAliveResult> callback) {
      this.lease = lease;
      this.term = term;
      this.loop = loop;
      this.callback = callback;
    }

    void start() {
      renew(first -> prove(() -> renew(second -> decide(first, second))));
    }

    /// The second renewal checks whether the lease still exists. It needs a proof of its own only
    /// if the first renewal did not find the lease, because then the second one is the answer.
    private void decide(KeepAliveResult first, KeepAliveResult second) {
      switch (second) {
        case KeepAliveResult.NotFound gone -> callback.answered(gone);
        case KeepAliveResult.Renewed renewed -> {
          if (first instanceof KeepAliveResult.Renewed) {
            callback.answered(first);
          } else {
            prove(() -> callback.answered(renewed));
          }
        }
      }
    }

    private void renew(Consumer<KeepAliveResult> next) {
      ask(
          loop,
          callback,
          nowNanos -> leases.keepAlive(lease, loop, callback.onResult(next), nowNanos));
    }

    private void prove(Runnable next) {
      proof.prove(term, loop, then(callback, next));
    }
  }
}
