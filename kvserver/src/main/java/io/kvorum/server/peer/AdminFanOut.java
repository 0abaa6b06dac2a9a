package io.kvorum.server.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.kvorum.common.Invariant;
import io.kvorum.proto.admin.MemberRef;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec;
import io.kvorum.replica.peer.PeerRequest;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs part of an admin call on every member, this one included, and collects the responses. It
/// bypasses the log, so it needs no quorum. Thread-safe.
public final class AdminFanOut {
  /// The maximum size of an encoded response, which must fit in one peer message.
  public static final int MAX_RESPONSE_BYTES = WireCodec.MAX_SERVER_MESSAGE_BYTES - 1024;

  /// Short enough that a call completes within a second even if a peer is frozen.
  static final Duration TIMEOUT = Duration.ofMillis(800);

  private static final Logger log = LoggerFactory.getLogger(AdminFanOut.class);

  private final MemberId self;
  private final Broadcaster peers;
  private final Supplier<ClusterState> cluster;
  private final Map<String, Method<?, ?>> methods = new ConcurrentHashMap<>();

  /// Sends a request to all other members.
  public interface Broadcaster {
    CompletableFuture<NavigableMap<MemberId, Optional<PeerResponse.Admin>>> broadcast(
        PeerRequest.Admin request, Duration timeout);
  }

  /// One member's part of a call.
  ///
  /// @param response empty if the member is unreachable, too slow, still starting, or too old to
  ///   know the method
  public record MemberResponse<RespT>(Member member, Optional<RespT> response) {
    public MemberRef ref() {
      return MemberRef.newBuilder().setId(member.getId()).setName(member.getName()).build();
    }
  }

  /// @param cluster supplies the cluster state as of the last applied batch
  public AdminFanOut(MemberId self, Broadcaster peers, Supplier<ClusterState> cluster) {
    this.self = self;
    this.peers = peers;
    this.cluster = cluster;
  }

  /// Registers this member's handler for a method, and returns the means to call it on all members.
  ///
  /// @param name identifies the method between members, so it must never change
  /// @param handler called on an event loop, so it must not block. Its future can complete on any
  ///   thread and has no timeout on this member. If it fails, the response is empty. A response
  ///   larger than [#MAX_RESPONSE_BYTES] does not reach other members
  public <ReqT extends MessageLite, RespT extends MessageLite> Method<ReqT, RespT> register(
      String name,
      Parser<ReqT> requestParser,
      Parser<RespT> responseParser,
      Function<ReqT, CompletableFuture<RespT>> handler) {
    Method<ReqT, RespT> method = new Method<>(name, requestParser, responseParser, handler);
    Invariant.check(methods.putIfAbsent(name, method) == null, "%s is already registered", name);
    return method;
  }

  /// Serves a request from a peer. The result is empty if this member cannot respond to it.
  public CompletableFuture<Optional<PeerResponse.Admin>> handle(PeerRequest.Admin request) {
    Method<?, ?> method = methods.get(request.method());
    return method == null
        ? CompletableFuture.completedFuture(Optional.empty())
        : method.serve(request.payload());
  }

  private static <T> Optional<T> parse(Parser<T> parser, ByteString payload) {
    try {
      return Optional.of(parser.parseFrom(payload));
    } catch (InvalidProtocolBufferException e) {
      log.atWarn().setCause(e).log("failed to parse an admin message from a peer");
      return Optional.empty();
    }
  }

  /// A registered method.
  public final class Method<ReqT extends MessageLite, RespT extends MessageLite> {
    private final String name;
    private final Parser<ReqT> requestParser;
    private final Parser<RespT> responseParser;
    private final Function<ReqT, CompletableFuture<RespT>> handler;

    private Method(
        String name,
        Parser<ReqT> requestParser,
        Parser<RespT> responseParser,
        Function<ReqT, CompletableFuture<RespT>> handler) {
      this.name = name;
      this.requestParser = requestParser;
      this.responseParser = responseParser;
      this.handler = handler;
    }

    /// Returns one response for each member, in the order of the member list. The future never
    /// fails, and can complete on any thread.
    ///
    /// @param request must be small, so it must not include unknown fields sent by a client
    public CompletableFuture<List<MemberResponse<RespT>>> callAll(ReqT request) {
      List<Member> members = cluster.get().membership().getMembersList();
      return peers
          .broadcast(new PeerRequest.Admin(name, request.toByteString()), TIMEOUT)
          .thenCombine(callLocally(request), (remote, local) -> merge(members, remote, local));
    }

    private List<MemberResponse<RespT>> merge(
        List<Member> members,
        Map<MemberId, Optional<PeerResponse.Admin>> remote,
        Optional<RespT> local) {
      List<MemberResponse<RespT>> responses = new ArrayList<>();
      for (Member member : members) {
        MemberId id = new MemberId(member.getId());
        Optional<RespT> response =
            id.equals(self)
                ? local
                : remote
                    .getOrDefault(id, Optional.empty())
                    .flatMap(encoded -> parse(responseParser, encoded.payload()));
        responses.add(new MemberResponse<>(member, response));
      }
      return List.copyOf(responses);
    }

    private CompletableFuture<Optional<PeerResponse.Admin>> serve(ByteString payload) {
      return parse(requestParser, payload)
          .map(request -> callLocally(request).thenApply(result -> result.flatMap(this::encode)))
          .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private Optional<PeerResponse.Admin> encode(RespT response) {
      if (response.getSerializedSize() > MAX_RESPONSE_BYTES) {
        log.atWarn().addKeyValue("method", name).log("admin response is too large for a peer");
        return Optional.empty();
      }
      return Optional.of(new PeerResponse.Admin(response.toByteString()));
    }

    private CompletableFuture<Optional<RespT>> callLocally(ReqT request) {
      return CompletableFuture.completedFuture(request)
          .thenCompose(handler)
          .thenApply(Optional::of)
          .exceptionally(
              failure -> {
                log.atWarn().addKeyValue("method", name).setCause(failure).log("admin call failed");
                return Optional.empty();
              });
    }
  }
}
