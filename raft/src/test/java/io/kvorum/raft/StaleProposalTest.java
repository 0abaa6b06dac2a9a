package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.RaftMessage.ForwardedProposalRejected;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests forwarded proposals and rejections that arrive in a later term (raft-B2, raft-B7). By
/// then, the proposer may have made another attempt with the same token, so neither may count as a
/// rejection.
class StaleProposalTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId PEER = new MemberId(2);

  /// A member in term 7.
  private final SimulatedMember member =
      new SimulatedMember(
          SELF,
          RaftOptions.defaults(),
          Configuration.ofVoters(List.of(SELF, PEER, new MemberId(3))),
          List.of(),
          new HardState(new TermAndVote(7, Optional.empty()), 0));

  private void receive(long term, RaftMessage message) {
    member.step(new Input.Received(new Envelope(PEER, SELF, term, message)));
  }

  @Test
  void proposalFromEarlierTerm_received_isAnsweredWithTheNewTerm() {
    long lastIndex = member.core().lastIndex();

    receive(6, new ForwardedProposal(41, ByteString.copyFromUtf8("late")));

    assertThat(member.takeSent())
        .containsExactly(new Envelope(SELF, PEER, 7, new RaftMessage.AppendReply.StaleTerm()));
    assertThat(member.core().lastIndex()).isEqualTo(lastIndex);
  }

  @Test
  void rejectionFromEarlierTerm_received_isIgnored() {
    receive(6, new ForwardedProposalRejected(41, ProposalRejection.TRANSFERRING));

    assertThat(member.rejections).isEmpty();
  }
}
