package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec;
import io.kvorum.replica.proto.peer.Answer;
import io.kvorum.replica.proto.peer.Question;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PeerMessageBatcherTest {
  private static final MemberId MEMBER_2 = new MemberId(2);
  private static final MemberId MEMBER_3 = new MemberId(3);

  private final PeerMessageBatcher batcher = new PeerMessageBatcher();

  @Test
  void requestsAndResponses_drained_formOneBatchPerMember() {
    Answer response =
        CallCodec.encodeResponse(4, new PeerResponse.KeepAlive(new KeepAliveResult.NotFound()));
    batcher.add(MEMBER_3, request(1));
    batcher.add(MEMBER_2, request(2));
    batcher.add(MEMBER_3, response);
    batcher.add(MEMBER_3, request(3));

    List<PeerMessageBatcher.OutboundMessage> batches = batcher.drain();

    assertThat(batches)
        .extracting(PeerMessageBatcher.OutboundMessage::to)
        .containsExactly(MEMBER_2, MEMBER_3);
    assertThat(batches.getLast().message().getQuestionsList())
        .containsExactly(request(1), request(3));
    assertThat(batches.getLast().message().getAnswersList()).containsExactly(response);
    assertThat(batcher.drain()).isEmpty();
  }

  @Test
  void batchLimitExceeded_drained_splitsIntoFullBatchesInOrder() {
    int each = 40_000;
    LongStream.range(0, each).forEach(token -> batcher.add(MEMBER_2, request(token)));
    LongStream.range(0, each)
        .forEach(
            token ->
                batcher.add(
                    MEMBER_2,
                    CallCodec.encodeResponse(
                        token, new PeerResponse.KeepAlive(new KeepAliveResult.Renewed(60)))));

    List<PeerMessageBatcher.OutboundMessage> batches = batcher.drain();

    assertThat(batches)
        .allSatisfy(
            sent ->
                assertThat(sent.message().getSerializedSize())
                    .isLessThanOrEqualTo(WireCodec.MAX_SERVER_MESSAGE_BYTES));
    assertThat(batches.subList(0, batches.size() - 1))
        .allSatisfy(
            sent ->
                assertThat(sent.message().getSerializedSize())
                    .isGreaterThan(WireCodec.MAX_SERVER_MESSAGE_BYTES / 2));
    assertThat(batches.stream().flatMap(sent -> sent.message().getQuestionsList().stream()))
        .extracting(Question::getToken)
        .containsExactlyElementsOf(LongStream.range(0, each).boxed().toList());
    assertThat(batches.stream().flatMap(sent -> sent.message().getAnswersList().stream()))
        .extracting(Answer::getToken)
        .containsExactlyElementsOf(LongStream.range(0, each).boxed().toList());
  }

  private static Question request(long token) {
    return CallCodec.encodeRequest(token, new PeerRequest.KeepAlive(new LeaseId(-7)));
  }
}
