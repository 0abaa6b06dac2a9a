package io.kvorum.replica;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.membership.MemberChangeProposer;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.peer.PeerHandler;
import io.kvorum.replica.peer.PeerRequest;
import io.kvorum.replica.peer.PeerResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongFunction;

/// Handles requests from other members. Lease requests and membership changes require this member
/// to be the leader.
public final class LocalPeerHandler implements PeerHandler {
  private final Lessor leases;
  private final MemberChangeProposer changes;
  private final LongFunction<CompletableFuture<PeerResponse.Hash>> hashes;
  private final PeerResponse.Version version;
  private final Function<PeerRequest.Admin, CompletableFuture<Optional<PeerResponse.Admin>>> admin;

  /// @param leases serves lease requests from this member's local state
  /// @param hashes computes this member's KV hash at a revision, where 0 means the current one. The
  ///   future can complete on any thread, and fails if too many hashes are pending or the member is
  ///   shutting down
  /// @param version the API version and feature level supported by this build
  /// @param admin computes this member's part of an admin call, which is empty if it does not
  ///   support the request. The future can complete on any thread, and must not fail
  public LocalPeerHandler(
      Lessor leases,
      MemberChangeProposer changes,
      LongFunction<CompletableFuture<PeerResponse.Hash>> hashes,
      PeerResponse.Version version,
      Function<PeerRequest.Admin, CompletableFuture<Optional<PeerResponse.Admin>>> admin) {
    this.leases = leases;
    this.changes = changes;
    this.hashes = hashes;
    this.version = version;
    this.admin = admin;
  }

  @Override
  public void keepAlive(
      LeaseId lease, Executor replyExecutor, Reply<PeerResponse.KeepAlive> reply) {
    leases.keepAlive(lease, replyExecutor, replyCallback(reply, PeerResponse.KeepAlive::new));
  }

  @Override
  public void timeToLive(
      LeaseId lease, Executor replyExecutor, Reply<PeerResponse.TimeToLive> reply) {
    leases.timeToLive(lease, replyExecutor, replyCallback(reply, PeerResponse.TimeToLive::new));
  }

  @Override
  public void proposeChange(
      ByteString command, Executor replyExecutor, Reply<PeerResponse.Change> reply) {
    changes.propose(command, replyExecutor, reply);
  }

  @Override
  public void hash(long revision, Executor replyExecutor, Reply<PeerResponse.Hash> reply) {
    var unused =
        hashes
            .apply(revision)
            .whenComplete(
                (response, failure) ->
                    replyExecutor.execute(
                        () -> {
                          if (failure == null) {
                            reply.respond(response);
                          } else {
                            reply.reject(RejectionReason.OVERLOADED);
                          }
                        }));
  }

  @Override
  public void version(Executor replyExecutor, Reply<PeerResponse.Version> reply) {
    replyExecutor.execute(() -> reply.respond(version));
  }

  @Override
  public void admin(
      PeerRequest.Admin request, Executor replyExecutor, Reply<PeerResponse.Admin> reply) {
    var unused =
        admin
            .apply(request)
            .thenAcceptAsync(
                response ->
                    response.ifPresentOrElse(
                        reply::respond, () -> reply.reject(RejectionReason.UNSUPPORTED)),
                replyExecutor);
  }

  private static <T, RespT extends PeerResponse> Lessor.Callback<T> replyCallback(
      Reply<RespT> reply, Function<T, RespT> toResponse) {
    return new Lessor.Callback<>() {
      @Override
      public void onSuccess(T response) {
        reply.respond(toResponse.apply(response));
      }

      @Override
      public void onFailure(LeaseFailure failure) {
        reply.reject(
            switch (failure) {
              case NOT_PRIMARY, NO_LEADER, LEADER_CHANGED -> RejectionReason.NOT_LEADER;
              case TIMED_OUT -> RejectionReason.TIMED_OUT;
              case TOO_MANY_REQUESTS -> RejectionReason.OVERLOADED;
              case STOPPED -> RejectionReason.STOPPED;
            });
      }
    };
  }
}
