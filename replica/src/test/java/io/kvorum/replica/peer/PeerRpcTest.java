package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.peer.CallFailure.NoResponse;
import io.kvorum.replica.peer.CallFailure.NotSent;
import io.kvorum.replica.peer.CallFailure.Rejected;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import io.kvorum.replica.proto.peer.PeerKeepAliveResponse;
import io.kvorum.replica.proto.peer.PeerMessage;
import io.kvorum.replica.proto.peer.PeerTimeToLiveResponse;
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
  private static final PeerResponse.KeepAlive RENEWED =
      new PeerResponse.KeepAlive(new KeepAliveResult.Renewed(60));
  private static final PeerResponse.KeepAlive NOT_FOUND =
      new PeerResponse.KeepAlive(new KeepAliveResult.NotFound());

  private final ManualClock clock = new ManualClock();
  private final ManualLoop loop = new ManualLoop();
  private final InMemoryPeerNetwork inMemoryPeerNetwork = new InMemoryPeerNetwork();
  private final ManualPeerHandler peerHandler = new ManualPeerHandler();
  private final RecordingRpcCallback<PeerResponse.KeepAlive> outcomes =
      new RecordingRpcCallback<>();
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
    sender.call(PEER, new PeerRequest.KeepAlive(LEASE_7), TIMEOUT, loop, outcomes);
    sender.call(PEER, new PeerRequest.KeepAlive(LEASE_8), TIMEOUT, loop, outcomes);
    loop.runAll();
    inMemoryPeerNetwork.deliver();
    var first = peerHandler.keepAlives.getFirst();
    first
        .replyExecutor()
        .execute(
            () -> {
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
    RecordingRpcCallback<PeerResponse.KeepAlive> fromOtherMember = new RecordingRpcCallback<>();
    sender.call(OTHER_MEMBER, new PeerRequest.KeepAlive(LEASE_8), TIMEOUT, loop, fromOtherMember);
    loop.runAll();

    sender.onConnectionLost(PEER);
    loop.runAll();

    assertThat(outcomes.all).containsExactly(new NoResponse());
    assertThat(fromOtherMember.all).isEmpty();
  }

  /// A lost connection must not fail a request that has not been sent yet.
  @Test
  void connectionLostBeforeTheRequestIsSent_itIsSent() {
    sender.call(PEER, new PeerRequest.KeepAlive(LEASE_7), TIMEOUT, loop, outcomes);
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

    sender.onMessage(OTHER_MEMBER, renewal(FIRST_REQUEST_ID), peerHandler);
    sender.onMessage(PEER, renewal(4L << 32), peerHandler);
    loop.runAll();
    assertThat(outcomes.all).isEmpty();
    sender.onMessage(PEER, renewal(FIRST_REQUEST_ID), peerHandler);
    sender.onMessage(PEER, renewal(FIRST_REQUEST_ID), peerHandler);
    loop.runAll();

    assertThat(outcomes.all).containsExactly(RENEWED);
  }

  @Test
  void responseOfWrongTypeOrNewerVersion_countsAsNoResponse() {
    sendKeepAlive(LEASE_7);
    sendKeepAlive(LEASE_8);

    sender.onMessage(
        PEER,
        batchOf(
            CallResponse.newBuilder()
                .setRequestId(FIRST_REQUEST_ID)
                .setTimeToLive(PeerTimeToLiveResponse.getDefaultInstance())),
        peerHandler);
    sender.onMessage(
        PEER, batchOf(CallResponse.newBuilder().setRequestId(FIRST_REQUEST_ID + 1)), peerHandler);
    loop.runAll();

    assertThat(outcomes.all).containsExactly(new NoResponse(), new NoResponse());
  }

  @Test
  void tooManyPendingCalls_nextIsNotSent() {
    PeerRpc smallLimits = newRpc(SENDER, new ManualPeerHandler(), new PeerRpc.Limits(1, 10));
    smallLimits.call(PEER, new PeerRequest.KeepAlive(LEASE_7), TIMEOUT, loop, outcomes);

    RecordingRpcCallback<PeerResponse.KeepAlive> next = new RecordingRpcCallback<>();
    smallLimits.call(PEER, new PeerRequest.KeepAlive(LEASE_8), TIMEOUT, loop, next);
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

    peer.onMessage(SENDER, ByteString.copyFromUtf8("\u0007\u0007"), peerHandler);
    peer.onMessage(
        SENDER,
        PeerMessage.newBuilder()
            .addRequests(CallRequest.newBuilder().setRequestId(17))
            .build()
            .toByteString(),
        peerHandler);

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

  private PeerRpc newRpc(MemberId member, PeerHandler handler, PeerRpc.Limits limits) {
    PeerRpc calls =
        new PeerRpc(FIRST_REQUEST_ID, inMemoryPeerNetwork.transportFor(member), limits, clock);
    inMemoryPeerNetwork.join(member, calls, handler);
    return calls;
  }

  private void sendKeepAlive(LeaseId lease) {
    sender.call(PEER, new PeerRequest.KeepAlive(lease), TIMEOUT, loop, outcomes);
    loop.runAll();
  }

  private void settle() {
    inMemoryPeerNetwork.deliver();
    loop.runAll();
  }

  private static ByteString renewal(long requestId) {
    return batchOf(
        CallResponse.newBuilder()
            .setRequestId(requestId)
            .setKeepAlive(PeerKeepAliveResponse.newBuilder().setTtlSeconds(60)));
  }

  private static ByteString batchOf(CallResponse.Builder response) {
    return PeerMessage.newBuilder()
        .addAllResponses(List.of(response.build()))
        .build()
        .toByteString();
  }
}
