package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Int64Value;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.StringValue;
import io.kvorum.lease.LeaseId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.peer.CallFailure.NoResponse;
import io.kvorum.replica.peer.CallFailure.NotSent;
import io.kvorum.replica.peer.CallFailure.Rejected;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import io.kvorum.replica.proto.peer.CallResponse.RejectionReason;
import io.kvorum.replica.proto.peer.PeerMessage;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Member 1 sends requests to member 2. Member 3 must not affect the outcome.
class PeerRpcTest {
  private static final MemberId SENDER = new MemberId(1);
  private static final MemberId PEER = new MemberId(2);
  private static final MemberId OTHER_MEMBER = new MemberId(3);
  private static final LeaseId LEASE_7 = new LeaseId(7);
  private static final LeaseId LEASE_8 = new LeaseId(8);
  private static final long FIRST_REQUEST_ID = 5L << 32;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final StringValue RENEWED = StringValue.of("renewed");
  private static final StringValue NOT_FOUND = StringValue.of("not found");

  private final ManualClock clock = new ManualClock();
  private final ManualLoop loop = new ManualLoop();
  private final InMemoryPeerNetwork inMemoryPeerNetwork = new InMemoryPeerNetwork();
  private final ManualPeerHandler peerHandler = new ManualPeerHandler();
  private final RecordingRpcCallback<StringValue> outcomes = new RecordingRpcCallback<>();
  private final PeerRpc sender = newRpc(SENDER, new ManualPeerHandler(), PeerRpc.Limits.DEFAULT);

  PeerRpcTest() {
    var _ = newRpc(PEER, peerHandler, new PeerRpc.Limits(10, 3));
  }

  @Test
  void request_sent_getsResponse() {
    sendKeepAlive(LEASE_7);
    inMemoryPeerNetwork.deliver();
    peerHandler.keepAlives.getFirst().respond(RENEWED);
    settle();

    assertThat(outcomes.all).containsExactly(RENEWED);
    assertThat(peerHandler.keepAlives.getFirst().lease()).isEqualTo(LEASE_7);
  }

  @Test
  void request_rejected_failsWithReason() {
    sendKeepAlive(LEASE_7);
    inMemoryPeerNetwork.deliver();
    peerHandler.keepAlives.getFirst().reject(RejectionReason.NOT_LEADER);
    settle();

    assertThat(outcomes.all).containsExactly(new Rejected(RejectionReason.NOT_LEADER));
  }

  @Test
  void requests_sameLoopIteration_areBatchedInBothDirections() {
    sender.call(
        PEER, ManualPeerHandler.METHOD, Int64Value.of(LEASE_7.value()), TIMEOUT, loop, outcomes);
    sender.call(
        PEER, ManualPeerHandler.METHOD, Int64Value.of(LEASE_8.value()), TIMEOUT, loop, outcomes);
    loop.runAll();
    inMemoryPeerNetwork.deliver();
    var first = peerHandler.keepAlives.getFirst();
    first
        .replyExecutor()
        .execute(() -> {
          peerHandler.keepAlives.getLast().reply().respond(NOT_FOUND);
          first.reply().respond(RENEWED);
        });
    settle();

    assertThat(outcomes.all).containsExactly(NOT_FOUND, RENEWED);
    assertThat(inMemoryPeerNetwork.all).hasSize(2);
  }

  @Test
  void noConnection_requestFailsAsNotSent() {
    inMemoryPeerNetwork.disconnect(PEER);

    sendKeepAlive(LEASE_7);

    assertThat(outcomes.all).containsExactly(new NotSent());
  }

  @Test
  void request_timesOut_failsAndLateResponseIsIgnored() {
    sendKeepAlive(LEASE_7);
    inMemoryPeerNetwork.deliver();

    sender.tick(clock.advance(TIMEOUT.minusNanos(1)));
    loop.runAll();
    assertThat(outcomes.all).isEmpty();
    sender.tick(clock.advance(Duration.ofNanos(1)));
    peerHandler.keepAlives.getFirst().respond(RENEWED);
    settle();

    assertThat(outcomes.all).containsExactly(new NoResponse());
  }

  @Test
  void connectionLost_requestsSentToThatPeerFailImmediately_othersWait() {
    sendKeepAlive(LEASE_7);
    RecordingRpcCallback<StringValue> fromOtherMember = new RecordingRpcCallback<>();
    sender.call(
        OTHER_MEMBER,
        ManualPeerHandler.METHOD,
        Int64Value.of(LEASE_8.value()),
        TIMEOUT,
        loop,
        fromOtherMember);
    loop.runAll();

    sender.onConnectionLost(PEER);
    loop.runAll();

    assertThat(outcomes.all).containsExactly(new NoResponse());
    assertThat(fromOtherMember.all).isEmpty();
  }

  /// A lost connection must not fail a request that has not been sent yet.
  @Test
  void connectionLostBeforeTheRequestIsSent_itIsSent() {
    sender.call(
        PEER, ManualPeerHandler.METHOD, Int64Value.of(LEASE_7.value()), TIMEOUT, loop, outcomes);
    sender.onConnectionLost(PEER);
    loop.runAll();
    inMemoryPeerNetwork.deliver();
    peerHandler.keepAlives.getFirst().respond(RENEWED);
    settle();

    assertThat(outcomes.all).containsExactly(RENEWED);
  }

  @Test
  void responseFromOtherMemberOrForEarlierBoot_isIgnored() {
    sendKeepAlive(LEASE_7);

    sender.onMessage(OTHER_MEMBER, renewal(FIRST_REQUEST_ID));
    sender.onMessage(PEER, renewal(4L << 32));
    loop.runAll();
    assertThat(outcomes.all).isEmpty();
    sender.onMessage(PEER, renewal(FIRST_REQUEST_ID));
    sender.onMessage(PEER, renewal(FIRST_REQUEST_ID));
    loop.runAll();

    assertThat(outcomes.all).containsExactly(RENEWED);
  }

  @Test
  void malformedResponseOrNewerVersion_countsAsNoResponse() {
    sendKeepAlive(LEASE_7);
    sendKeepAlive(LEASE_8);

    sender.onMessage(
        PEER,
        batchOf(
            CallResponse.newBuilder()
                .setRequestId(FIRST_REQUEST_ID)
                .setPayload(ByteString.fromHex("0a7f"))));
    sender.onMessage(PEER, batchOf(CallResponse.newBuilder().setRequestId(FIRST_REQUEST_ID + 1)));
    loop.runAll();

    assertThat(outcomes.all).containsExactly(new NoResponse(), new NoResponse());
  }

  @Test
  void tooManyPendingCalls_nextIsNotSent() {
    PeerRpc smallLimits = newRpc(SENDER, new ManualPeerHandler(), new PeerRpc.Limits(1, 10));
    smallLimits.call(
        PEER, ManualPeerHandler.METHOD, Int64Value.of(LEASE_7.value()), TIMEOUT, loop, outcomes);

    RecordingRpcCallback<StringValue> next = new RecordingRpcCallback<>();
    smallLimits.call(
        PEER, ManualPeerHandler.METHOD, Int64Value.of(LEASE_8.value()), TIMEOUT, loop, next);
    loop.runAll();

    assertThat(next.all).containsExactly(new NotSent());
    assertThat(outcomes.all).isEmpty();
  }

  @Test
  void tooManyInboundRequests_nextIsRejectedUntilOneCompletes() {
    for (long lease = 11; lease <= 14; lease++) {
      sendKeepAlive(new LeaseId(lease));
    }
    settle();
    assertThat(outcomes.all).containsExactly(new Rejected(RejectionReason.OVERLOADED));

    peerHandler.keepAlives.getFirst().respond(NOT_FOUND);
    sendKeepAlive(LEASE_7);
    settle();

    assertThat(peerHandler.keepAlives.getLast().lease()).isEqualTo(LEASE_7);
  }

  @Test
  void requestFromNewerVersion_isRejected_andGarbageIsIgnored()
      throws InvalidProtocolBufferException {
    PeerRpc peer = newRpc(PEER, peerHandler, PeerRpc.Limits.DEFAULT);

    peer.onMessage(SENDER, ByteString.copyFromUtf8("\u0007\u0007"));
    peer.onMessage(
        SENDER,
        PeerMessage.newBuilder()
            .addRequests(CallRequest.newBuilder().setRequestId(17))
            .build()
            .toByteString());

    assertThat(inMemoryPeerNetwork.all).hasSize(1);
    assertThat(inMemoryPeerNetwork.all.getFirst().message().getResponsesList())
        .containsExactly(
            CallResponse.newBuilder()
                .setRequestId(17)
                .setRejection(CallResponse.RejectionReason.UNSUPPORTED)
                .build());
  }

  @Test
  void memberStops_pendingRequestsFail_andNoneIsSent() {
    sendKeepAlive(LEASE_7);

    sender.close();
    sendKeepAlive(LEASE_8);

    assertThat(outcomes.all).containsExactly(new NoResponse(), new NotSent());
    assertThat(inMemoryPeerNetwork.all).hasSize(1);
  }

  private PeerRpc newRpc(MemberId member, ManualPeerHandler handler, PeerRpc.Limits limits) {
    PeerRpc calls =
        new PeerRpc(FIRST_REQUEST_ID, inMemoryPeerNetwork.transportFor(member), limits, clock);
    calls.register(ManualPeerHandler.METHOD, handler);
    inMemoryPeerNetwork.join(member, calls);
    return calls;
  }

  private void sendKeepAlive(LeaseId lease) {
    sender.call(
        PEER, ManualPeerHandler.METHOD, Int64Value.of(lease.value()), TIMEOUT, loop, outcomes);
    loop.runAll();
  }

  private void settle() {
    inMemoryPeerNetwork.deliver();
    loop.runAll();
  }

  private static ByteString renewal(long requestId) {
    return batchOf(
        CallResponse.newBuilder().setRequestId(requestId).setPayload(RENEWED.toByteString()));
  }

  private static ByteString batchOf(CallResponse.Builder response) {
    return PeerMessage.newBuilder()
        .addAllResponses(List.of(response.build()))
        .build()
        .toByteString();
  }
}
