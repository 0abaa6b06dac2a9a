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

class OutgoingNotesTest {
  private static final MemberId MEMBER_2 = new MemberId(2);
  private static final MemberId MEMBER_3 = new MemberId(3);

  private final OutgoingNotes outgoing = new OutgoingNotes();

  @Test
  void questionsAndAnswers_taken_areOneNoteForEachMember() {
    Answer answer = CallCodec.answer(4, new PeerAnswer.KeepAlive(new KeepAliveResult.NotFound()));
    outgoing.add(MEMBER_3, question(1));
    outgoing.add(MEMBER_2, question(2));
    outgoing.add(MEMBER_3, answer);
    outgoing.add(MEMBER_3, question(3));

    List<OutgoingNotes.Addressed> notes = outgoing.take();

    assertThat(notes).extracting(OutgoingNotes.Addressed::to).containsExactly(MEMBER_2, MEMBER_3);
    assertThat(notes.getLast().note().getQuestionsList()).containsExactly(question(1), question(3));
    assertThat(notes.getLast().note().getAnswersList()).containsExactly(answer);
    assertThat(outgoing.take()).isEmpty();
  }

  @Test
  void moreThanANoteHolds_taken_isSeveralFullNotesInOrder() {
    int each = 40_000;
    LongStream.range(0, each).forEach(token -> outgoing.add(MEMBER_2, question(token)));
    LongStream.range(0, each)
        .forEach(
            token ->
                outgoing.add(
                    MEMBER_2,
                    CallCodec.answer(
                        token, new PeerAnswer.KeepAlive(new KeepAliveResult.Renewed(60)))));

    List<OutgoingNotes.Addressed> notes = outgoing.take();

    assertThat(notes)
        .allSatisfy(
            sent ->
                assertThat(sent.note().getSerializedSize())
                    .isLessThanOrEqualTo(WireCodec.NOTE_BYTES));
    assertThat(notes.subList(0, notes.size() - 1))
        .allSatisfy(
            sent ->
                assertThat(sent.note().getSerializedSize())
                    .isGreaterThan(WireCodec.NOTE_BYTES / 2));
    assertThat(notes.stream().flatMap(sent -> sent.note().getQuestionsList().stream()))
        .extracting(Question::getToken)
        .containsExactlyElementsOf(LongStream.range(0, each).boxed().toList());
    assertThat(notes.stream().flatMap(sent -> sent.note().getAnswersList().stream()))
        .extracting(Answer::getToken)
        .containsExactlyElementsOf(LongStream.range(0, each).boxed().toList());
  }

  private static Question question(long token) {
    return CallCodec.question(token, new PeerQuestion.KeepAlive(new LeaseId(-7)));
  }
}
