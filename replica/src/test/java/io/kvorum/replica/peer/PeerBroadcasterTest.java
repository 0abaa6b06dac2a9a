package io.kvorum.replica.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.StringValue;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/// Member 1 calls a method on itself and on member 2.
class PeerBroadcasterTest {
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

  private final InMemoryPeerNetwork network = new InMemoryPeerNetwork();
  private final PeerBroadcaster peer = join(TWO);
  private final PeerBroadcaster.Broadcast<StringValue, StringValue> method =
      register(join(ONE), text -> text + " from one");

  private PeerBroadcaster join(MemberId member) {
    PeerRpc rpc = new PeerRpc(1, network.transportFor(member), PeerRpc.Limits.DEFAULT, () -> 0);
    network.join(member, rpc);
    return new PeerBroadcaster(member, rpc, () -> CLUSTER);
  }

  private static PeerBroadcaster.Broadcast<StringValue, StringValue> register(
      PeerBroadcaster member, UnaryOperator<String> handler) {
    return member.register(
        "echo",
        StringValue.parser(),
        StringValue.parser(),
        request -> completedFuture(StringValue.of(handler.apply(request.getValue()))));
  }

  private List<String> callAll() {
    var responses = method.callAll(StringValue.of("hello"));
    network.deliver();
    return responses.resultNow().stream()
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
    var _ = register(peer, _ -> "x".repeat(PeerRpc.MAX_RESPONSE_BYTES));

    assertThat(callAll()).containsExactly("hello from one", "none");
  }

  @Test
  void peerDisconnected_callAll_itsResponseIsEmpty() {
    var _ = register(peer, text -> text);
    network.disconnect(TWO);

    assertThat(callAll()).containsExactly("hello from one", "none");
  }
}
