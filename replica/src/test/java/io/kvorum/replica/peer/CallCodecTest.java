package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.HashResult;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.peer.PeerResponse.Change.ChangeError;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import io.kvorum.replica.proto.peer.PeerHashResponse;
import io.kvorum.replica.proto.peer.PeerKeepAliveResponse;
import io.kvorum.replica.proto.peer.PeerTimeToLiveResponse;
import io.kvorum.replica.proto.peer.PeerVersionResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallCodecTest {
  private static final LeaseId LEASE = new LeaseId(Long.MIN_VALUE);

  @Test
  void everyRequest_roundTrips() {
    for (PeerRequest<?> request :
        List.of(
            new PeerRequest.KeepAlive(LEASE),
            new PeerRequest.TimeToLive(LEASE),
            new PeerRequest.Change(ByteString.copyFromUtf8("command")),
            new PeerRequest.Hash(4711),
            new PeerRequest.Admin("doctor", ByteString.copyFromUtf8("payload")),
            new PeerRequest.Version())) {
      CallRequest wire = CallCodec.encodeRequest(17, request);

      assertThat(wire.getRequestId()).isEqualTo(17);
      assertThat(CallCodec.decode(wire).orElseThrow()).isEqualTo(request);
    }
  }

  @Test
  void everyResponse_roundTrips() {
    for (PeerResponse response :
        List.of(
            new PeerResponse.KeepAlive(new KeepAliveResult.Renewed(60)),
            new PeerResponse.KeepAlive(new KeepAliveResult.NotFound()),
            new PeerResponse.TimeToLive(new TimeToLiveResult.Alive(0, 60)),
            new PeerResponse.TimeToLive(new TimeToLiveResult.NotFound()),
            new PeerResponse.Change(ChangeError.NONE),
            new PeerResponse.Change(ChangeError.RETRYABLE),
            new PeerResponse.Change(ChangeError.LEARNER_NOT_READY),
            new PeerResponse.Change(ChangeError.INVALID),
            new PeerResponse.HashSuccess(new HashResult(-17, -1, 4711), 4712),
            new PeerResponse.FutureRevision(4000),
            new PeerResponse.Admin(ByteString.copyFromUtf8("payload")),
            new PeerResponse.CompactedRevision(5000),
            new PeerResponse.Version("3.7.0", 2))) {
      CallResponse wire = CallCodec.encodeResponse(17, response);

      assertThat(wire.getRequestId()).isEqualTo(17);
      assertThat(CallCodec.decode(wire)).contains(response);
    }
  }

  @Test
  void everyRejection_roundTrips() {
    for (RejectionReason reason : RejectionReason.values()) {
      CallResponse wire = CallCodec.encodeRejection(17, reason);

      assertThat(CallCodec.decode(wire)).isEmpty();
      assertThat(CallCodec.decodeFailure(wire)).isEqualTo(new CallFailure.Rejected(reason));
    }
  }

  @Test
  void messagesFromNewerVersion_decodeToEmpty() {
    assertThat(CallCodec.decode(CallRequest.getDefaultInstance())).isEmpty();
    assertThat(CallCodec.decode(CallResponse.getDefaultInstance())).isEmpty();
    assertThat(CallCodec.decodeFailure(CallResponse.getDefaultInstance()))
        .isEqualTo(new CallFailure.NoResponse());
    assertThat(CallCodec.decodeFailure(CallResponse.newBuilder().setRejectionValue(77).build()))
        .isEqualTo(new CallFailure.Rejected(RejectionReason.OTHER));
  }

  @Test
  void invalidResponses_decodeToEmpty() {
    for (CallResponse wire :
        List.of(
            CallResponse.newBuilder()
                .setHash(PeerHashResponse.newBuilder().setRevision(5).setCurrentRevision(4))
                .build(),
            CallResponse.newBuilder().setHash(PeerHashResponse.getDefaultInstance()).build(),
            CallResponse.newBuilder()
                .setHash(PeerHashResponse.newBuilder().setErrorValue(9))
                .build(),
            CallResponse.newBuilder()
                .setVersion(PeerVersionResponse.getDefaultInstance())
                .build())) {
      assertThat(CallCodec.decode(wire)).isEmpty();
    }
  }

  @Test
  void timesOutsideSignedRange_decodeToEmpty() {
    assertThat(
            CallCodec.decode(
                CallResponse.newBuilder()
                    .setKeepAlive(PeerKeepAliveResponse.newBuilder().setTtlSeconds(-1))
                    .build()))
        .isEmpty();
    assertThat(
            CallCodec.decode(
                CallResponse.newBuilder()
                    .setTimeToLive(
                        PeerTimeToLiveResponse.newBuilder()
                            .setRemainingSeconds(-1)
                            .setGrantedSeconds(3))
                    .build()))
        .isEmpty();
  }
}
