package io.kvorum.replica;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.membership.LeaderChanges;
import io.kvorum.replica.peer.CallFailure.Refusal;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongFunction;

/// Handles requests from other members. Lease requests and membership changes require this member
/// to be the leader.
public final class CallAnswers implements PeerHandler {
  private final Lessor leases;
  private final LeaderChanges changes;
  private final LongFunction<CompletableFuture<PeerAnswer.Hash>> hashes;
  private final PeerAnswer.Version version;

  /// @param leases serves lease requests from this member's local state
  /// @param hashes computes this member's KV hash at a revision, where 0 means the current one. The
  ///   future can complete on any thread, and fails if too many hashes are pending or the member is
  ///   shutting down
  /// @param version the API version and feature level supported by this build
  public CallAnswers(
      Lessor leases,
      LeaderChanges changes,
      LongFunction<CompletableFuture<PeerAnswer.Hash>> hashes,
      PeerAnswer.Version version) {
    this.leases = leases;
    this.changes = changes;
    this.hashes = hashes;
    this.version = version;
  }

  @Override
  public void keepAlive(LeaseId lease, Executor replies, Reply<PeerAnswer.KeepAlive> reply) {
    leases.keepAlive(lease, replies, replying(reply, PeerAnswer.KeepAlive::new));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor replies, Reply<PeerAnswer.TimeToLive> reply) {
    leases.timeToLive(lease, replies, replying(reply, PeerAnswer.TimeToLive::new));
  }

  @Override
  public void change(ByteString command, Executor replies, Reply<PeerAnswer.Change> reply) {
    changes.propose(command, replies, reply);
  }

  @Override
  public void hash(long revision, Executor replies, Reply<PeerAnswer.Hash> reply) {
    var unused =
        hashes
            .apply(revision)
            .whenComplete(
                (answer, failure) ->
                    replies.execute(
                        () -> {
                          if (failure == null) {
                            reply.answer(answer);
                          } else {
                            reply.refuse(Refusal.OVERLOADED);
                          }
                        }));
  }

  @Override
  public void version(Executor replies, Reply<PeerAnswer.Version> reply) {
    replies.execute(() -> reply.answer(version));
  }

  private static <T, A extends PeerAnswer> Lessor.Callback<T> replying(
      Reply<A> reply, Function<T, A> answerOf) {
    return new Lessor.Callback<>() {
      @Override
      public void answered(T answer) {
        reply.answer(answerOf.apply(answer));
      }

      @Override
      public void failed(LeaseFailure failure) {
        reply.refuse(
            switch (failure) {
              case NOT_PRIMARY, NO_LEADER, LEADER_CHANGED -> Refusal.NOT_LEADER;
              case TIMED_OUT -> Refusal.TIMED_OUT;
              case TOO_MANY_REQUESTS -> Refusal.OVERLOADED;
              case STOPPED -> Refusal.STOPPED;
            });
      }
    };
  }
}
