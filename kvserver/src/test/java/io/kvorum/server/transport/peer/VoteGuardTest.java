package io.kvorum.server.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.membership.MemberId;
import org.junit.jupiter.api.Test;

class VoteGuardTest {
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final RaftMessage PRE_VOTE =
      new RaftMessage.PreVoteRequest(new EntryId(3, 17), new EntryId(3, 16));

  private final VoteGuard guard = new VoteGuard();

  @Test
  void startingMember_rejected_blocksElectionsButRespondsToALeader() {
    guard.onRejected(SECOND);

    assertThat(guard.blocks(PRE_VOTE)).isTrue();
    assertThat(guard.blocks(new RaftMessage.HeartbeatReply(16, 0))).isFalse();
  }

  @Test
  void twoRejections_onePeerAcceptsAndTheOtherIsRemoved_votesAgain() {
    guard.onRejected(SECOND);
    guard.onRejected(THIRD);

    guard.dropRejection(SECOND);

    assertThat(guard.blocks(PRE_VOTE)).isTrue();
    guard.dropRejections(THIRD::equals);
    assertThat(guard.blocks(PRE_VOTE)).isFalse();
  }

  @Test
  void memberThatHasHadALeader_rejected_stillVotes() {
    guard.onLeader();

    guard.onRejected(SECOND);

    assertThat(guard.blocks(PRE_VOTE)).isFalse();
  }
}
