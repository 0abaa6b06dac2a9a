package io.kvorum.replica.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.kvorum.proto.health.MemberRef;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.CallResponse.RejectionReason;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a method on every member, this one included, and collects the responses. It bypasses the
/// log, so it needs no quorum. Thread-safe.
public final class PeerBroadcaster {
  /// Short enough that a call completes within a second even if a peer is frozen.
  static final Duration TIMEOUT = Duration.ofMillis(800);

  private static final Logger log = LoggerFactory.getLogger(PeerBroadcaster.class);

  private final MemberId self;
  private final PeerRpc rpc;
  private final Supplier<ClusterState> cluster;

  /// One member's part of a call.
  ///
  /// @param response empty if the member is unreachable, too slow, still starting, or too old to
  ///   know the method
  public record MemberResponse<RespT>(Member member, Optional<RespT> response) {
    public MemberRef ref() {
      return MemberRef.newBuilder().setId(member.getId()).setName(member.getName()).build();
    }
  }

  /// Calls one method on all members.
  public interface Broadcast<ReqT, RespT> {
    /// Returns one response for each member, in the order of the member list. The future never
    /// fails, and can complete on any thread.
    ///
    /// @param request must be small, so it must not include unknown fields sent by a client
    CompletableFuture<List<MemberResponse<RespT>>> callAll(ReqT request);
  }

  /// @param cluster supplies the cluster state as of the last applied batch
  public PeerBroadcaster(MemberId self, PeerRpc rpc, Supplier<ClusterState> cluster) {
    this.self = self;
    this.rpc = rpc;
    this.cluster = cluster;
  }

  /// Registers this member's handler for a [PeerMethod], and returns the means to call it on all
  /// members.
  ///
  /// @param handler called on an event loop, so it must not block. Its future can complete on any
  ///   thread and has no timeout on this member. If it fails, the response is empty
  public <ReqT extends MessageLite, RespT extends MessageLite> Broadcast<ReqT, RespT> register(
      String name,
      Parser<ReqT> requestParser,
      Parser<RespT> responseParser,
      Function<ReqT, CompletableFuture<RespT>> handler) {
    var method = new PeerMethod<>(name, requestParser, responseParser);
    Function<ReqT, CompletableFuture<Optional<RespT>>> local =
        request ->
            completedFuture(request)
                .thenCompose(handler)
                .thenApply(Optional::of)
                .exceptionally(failure -> {
                  log.atWarn()
                      .addKeyValue("method", name)
                      .setCause(failure)
                      .log("peer call failed");
                  return Optional.empty();
                });
    rpc.register(
        method,
        (request, replyExecutor, reply) -> {
          var unused =
              local
                  .apply(request)
                  .thenAcceptAsync(
                      response ->
                          response.ifPresentOrElse(
                              reply::respond, () -> reply.reject(RejectionReason.UNSPECIFIED)),
                      replyExecutor);
        });
    return request ->
        collect(member ->
            member.equals(self)
                ? local.apply(request)
                : rpc.call(member, method, request, TIMEOUT));
  }

  private <RespT> CompletableFuture<List<MemberResponse<RespT>>> collect(
      Function<MemberId, CompletableFuture<Optional<RespT>>> call) {
    List<CompletableFuture<MemberResponse<RespT>>> responses =
        cluster.get().membership().getMembersList().stream()
            .map(member ->
                call.apply(new MemberId(member.getId()))
                    .thenApply(response -> new MemberResponse<>(member, response)))
            .toList();
    return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> responses.stream().map(CompletableFuture::join).toList());
  }
}
