package io.kvorum.server.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.StringValue;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerRequest;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/// Member 1 calls a method on itself and on member 2.
class AdminFanOutTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final ClusterState CLUSTER =
      new ClusterState(
          Alarms.NONE,
          Membership.newBuilder()
              .addMembers(Member.newBuilder().setId(1))
              .addMembers(Member.newBuilder().setId(2))
              .build(),
          Optional.empty());

  private final AdminFanOut peer =
      new AdminFanOut(TWO, (_, _) -> completedFuture(new TreeMap<>()), () -> CLUSTER);
  private final AdminFanOut.Method<StringValue, StringValue> method =
      register(
          new AdminFanOut(
              ONE,
              (request, _) -> peer.handle(request).thenApply(AdminFanOutTest::fromPeer),
              () -> CLUSTER),
          text -> text + " from one");

  private static NavigableMap<MemberId, Optional<PeerResponse.Admin>> fromPeer(
      Optional<PeerResponse.Admin> response) {
    NavigableMap<MemberId, Optional<PeerResponse.Admin>> responses = new TreeMap<>();
    responses.put(TWO, response);
    return responses;
  }

  private static AdminFanOut.Method<StringValue, StringValue> register(
      AdminFanOut member, UnaryOperator<String> handler) {
    return member.register(
        "echo",
        StringValue.parser(),
        StringValue.parser(),
        request -> completedFuture(StringValue.of(handler.apply(request.getValue()))));
  }

  private List<String> callAll() {
    return method.callAll(StringValue.of("hello")).join().stream()
        .map(part -> part.response().map(StringValue::getValue).orElse("none"))
        .toList();
  }

  @Test
  void allMembersKnowTheMethod_callAll_returnsResponsesInMemberOrder() {
    var _ = register(peer, text -> text + " from two");

    assertThat(callAll()).containsExactly("hello from one", "hello from two");
  }

  @Test
  void peerDoesNotKnowTheMethod_callAll_itsResponseIsEmpty() {
    assertThat(callAll()).containsExactly("hello from one", "none");
  }

  @Test
  void peerHandlerThrows_callAll_itsResponseIsEmpty() {
    var _ = register(peer, text -> text.substring(17));

    assertThat(callAll()).containsExactly("hello from one", "none");
  }

  @Test
  void peerResponseTooLarge_callAll_itsResponseIsEmpty() {
    var _ = register(peer, _ -> "x".repeat(AdminFanOut.MAX_RESPONSE_BYTES));

    assertThat(callAll()).containsExactly("hello from one", "none");
  }

  @Test
  void malformedPayload_handle_isEmpty() {
    var _ = register(peer, text -> text);

    var response = peer.handle(new PeerRequest.Admin("echo", ByteString.fromHex("0a7f")));

    assertThat(response).isCompletedWithValue(Optional.empty());
  }
}
