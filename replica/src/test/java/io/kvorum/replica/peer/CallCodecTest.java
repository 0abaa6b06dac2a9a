package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.HashResult;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.peer.PeerResponse.Change.ChangeError;
import io.kvorum.replica.proto.peer.Answer;
import io.kvorum.replica.proto.peer.HashAnswer;
import io.kvorum.replica.proto.peer.KeepAliveAnswer;
import io.kvorum.replica.proto.peer.Question;
import io.kvorum.replica.proto.peer.TimeToLiveAnswer;
import io.kvorum.replica.proto.peer.VersionAnswer;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallCodecTest {
  private static final LeaseId LEASE = new LeaseId(Long.MIN_VALUE);

  @Test
  void everyRequest_roundTrips() {
    for (PeerRequest<?> question :
        List.of(
            new PeerRequest.KeepAlive(LEASE),
            new PeerRequest.TimeToLive(LEASE),
            new PeerRequest.Change(ByteString.copyFromUtf8("command")),
            new PeerRequest.Hash(4711),
            new PeerRequest.Version())) {
      Question wire = CallCodec.encodeRequest(17, question);

      assertThat(wire.getToken()).isEqualTo(17);
      assertThat(CallCodec.decode(wire).orElseThrow()).isEqualTo(question);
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
            new PeerResponse.CompactedRevision(5000),
            new PeerResponse.Version("3.7.0", 2))) {
      Answer wire = CallCodec.encodeResponse(17, response);

      assertThat(wire.getToken()).isEqualTo(17);
      assertThat(CallCodec.decode(wire)).contains(response);
    }
  }

  @Test
  void everyRejection_roundTrips() {
    for (RejectionReason reason : RejectionReason.values()) {
      Answer wire = CallCodec.encodeRejection(17, reason);

      assertThat(CallCodec.decode(wire)).isEmpty();
      assertThat(CallCodec.decodeFailure(wire)).isEqualTo(new CallFailure.Rejected(reason));
    }
  }

  @Test
  void messagesFromNewerVersion_decodeToEmpty() {
    assertThat(CallCodec.decode(Question.getDefaultInstance())).isEmpty();
    assertThat(CallCodec.decode(Answer.getDefaultInstance())).isEmpty();
    assertThat(CallCodec.decodeFailure(Answer.getDefaultInstance()))
        .isEqualTo(new CallFailure.NoResponse());
    assertThat(CallCodec.decodeFailure(Answer.newBuilder().setRefusalValue(77).build()))
        .isEqualTo(new CallFailure.Rejected(RejectionReason.OTHER));
  }

  @Test
  void invalidResponses_decodeToEmpty() {
    for (Answer wire :
        List.of(
            Answer.newBuilder().setHash(HashAnswer.newBuilder().setRevision(5).setHead(4)).build(),
            Answer.newBuilder().setHash(HashAnswer.getDefaultInstance()).build(),
            Answer.newBuilder().setHash(HashAnswer.newBuilder().setObstacleValue(9)).build(),
            Answer.newBuilder().setVersion(VersionAnswer.getDefaultInstance()).build())) {
      assertThat(CallCodec.decode(wire)).isEmpty();
    }
  }

  @Test
  void timesOutsideSignedRange_decodeToEmpty() {
    assertThat(
            CallCodec.decode(
                Answer.newBuilder()
                    .setKeepAlive(KeepAliveAnswer.newBuilder().setTtlSeconds(-1))
                    .build()))
        .isEmpty();
    assertThat(
            CallCodec.decode(
                Answer.newBuilder()
                    .setTimeToLive(
                        TimeToLiveAnswer.newBuilder().setRemainingSeconds(-1).setGrantedSeconds(3))
                    .build()))
        .isEmpty();
  }
}
