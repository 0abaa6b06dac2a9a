package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PeerMessageBatcherTest {
  private static final MemberId MEMBER_2 = new MemberId(2);
  private static final MemberId MEMBER_3 = new MemberId(3);

  private final PeerMessageBatcher batcher = new PeerMessageBatcher();

  @Test
  void requestsAndResponses_drained_formOneBatchPerMember() {
    CallResponse response = response(4);
    batcher.add(MEMBER_3, request(1));
    batcher.add(MEMBER_2, request(2));
    batcher.add(MEMBER_3, response);
    batcher.add(MEMBER_3, request(3));

    List<PeerMessageBatcher.OutboundMessage> batches = batcher.drain();

    assertThat(batches)
        .extracting(PeerMessageBatcher.OutboundMessage::to)
        .containsExactly(MEMBER_2, MEMBER_3);
    assertThat(batches.getLast().message().getRequestsList())
        .containsExactly(request(1), request(3));
    assertThat(batches.getLast().message().getResponsesList()).containsExactly(response);
    assertThat(batcher.drain()).isEmpty();
  }

  @Test
  void batchLimitExceeded_drained_splitsIntoFullBatchesInOrder() {
    int each = 40_000;
    LongStream.range(0, each).forEach(requestId -> batcher.add(MEMBER_2, request(requestId)));
    LongStream.range(0, each).forEach(requestId -> batcher.add(MEMBER_2, response(requestId)));

    List<PeerMessageBatcher.OutboundMessage> batches = batcher.drain();

    assertThat(batches)
        .allSatisfy(sent ->
            assertThat(sent.message().getSerializedSize())
                .isLessThanOrEqualTo(WireCodec.MAX_SERVER_MESSAGE_BYTES));
    assertThat(batches.subList(0, batches.size() - 1))
        .allSatisfy(sent ->
            assertThat(sent.message().getSerializedSize())
                .isGreaterThan(WireCodec.MAX_SERVER_MESSAGE_BYTES / 2));
    assertThat(batches.stream().flatMap(sent -> sent.message().getRequestsList().stream()))
        .extracting(CallRequest::getRequestId)
        .containsExactlyElementsOf(LongStream.range(0, each).boxed().toList());
    assertThat(batches.stream().flatMap(sent -> sent.message().getResponsesList().stream()))
        .extracting(CallResponse::getRequestId)
        .containsExactlyElementsOf(LongStream.range(0, each).boxed().toList());
  }

  private static CallRequest request(long requestId) {
    return CallRequest.newBuilder().setRequestId(requestId).setMethod("KeepAlive").build();
  }

  private static CallResponse response(long requestId) {
    return CallResponse.newBuilder()
        .setRequestId(requestId)
        .setPayload(ByteString.copyFromUtf8("renewed"))
        .build();
  }
}
