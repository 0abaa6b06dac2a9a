package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply.Matched;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.RaftMessage.Heartbeat;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.Ready.ReadIndexResult.Aborted;
import io.kvorum.raft.Ready.ReadIndexResult.Confirmed;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests one of three voters against scripted peers: campaigning, voting, stepping down, and
/// leading with and without a quorum.
class ElectionTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final EntryId BASE = new EntryId(1, 1);
  private static final int ELECTION_TICKS = RaftOptions.defaults().election().timeoutTicks();

  private final SimulatedMember member =
      new SimulatedMember(
          SELF, RaftOptions.defaults(), Configuration.ofVoters(List.of(SELF, SECOND, THIRD)));

  /// raft-E3: a pre-vote changes neither term nor vote.
  @Test
  void timeout_elapses_requestsPreVotesForNextTerm() {
    tick(2 * ELECTION_TICKS);

    assertThat(member.role().role()).isEqualTo(RoleKind.PRE_CANDIDATE);
    assertThat(member.role().term()).isEqualTo(1);
    assertThat(member.takeSent())
        .contains(new Envelope(SELF, SECOND, 2, new PreVoteRequest(BASE, BASE)))
        .contains(new Envelope(SELF, THIRD, 2, new PreVoteRequest(BASE, BASE)));
    assertThat(member.unsynced()).isEmpty();
  }

  /// raft-D1, raft-E4: vote requests are sent only after the candidate's own vote is durable.
  @Test
  void preVoteWon_voteRequestsAreSentOnceOwnVoteIsDurable() {
    tick(2 * ELECTION_TICKS);
    member.takeSent();

    receive(SECOND, 2, new PreVoteReply(Response.GRANTED, BASE));
    List<Envelope> before = member.takeSent();
    member.syncAll();

    assertThat(before).isEmpty();
    assertThat(member.takeSent())
        .contains(new Envelope(SELF, SECOND, 2, new VoteRequest(BASE, BASE, Cause.TIMEOUT)));
    assertThat(member.role().role()).isEqualTo(RoleKind.CANDIDATE);
  }

  /// raft-E3, raft-E6: a member rejected by a majority stays in its term.
  @Test
  void preVoteRejectedByMajority_staysFollowerInSameTerm() {
    tick(2 * ELECTION_TICKS);

    receive(SECOND, 1, new PreVoteReply(Response.REJECTED, BASE));
    receive(THIRD, 1, new PreVoteReply(Response.REJECTED, BASE));

    assertThat(member.role().role()).isEqualTo(RoleKind.FOLLOWER);
    assertThat(member.role().term()).isEqualTo(1);
  }

  /// raft-E10, raft-E4: the candidate's own vote counts, and the empty entry is sent immediately.
  @Test
  void voteGranted_winner_replicatesAnEmptyEntry() {
    becomeLeader();

    assertThat(member.takeSent())
        .extracting(Envelope::message)
        .contains(
            new AppendEntries(
                BASE,
                List.of(new Entry(new EntryId(2, 2), EntryKind.NORMAL, ByteString.EMPTY)),
                1));
  }

  /// raft-R9, raft-I8: a leader may commit an entry before its own sync, but applies it only after
  /// (raft-R12).
  @Test
  void peersAckBeforeLocalSync_commits_butAppliesOnlyWhenDurable() {
    becomeLeader();

    receive(SECOND, 2, new Matched(2));
    receive(THIRD, 2, new Matched(2));
    List<Entry> before = List.copyOf(member.committed);
    long commit = member.core().commitIndex();
    member.syncAll();

    assertThat(commit).isEqualTo(2);
    assertThat(before).isEmpty();
    assertThat(member.committed).extracting(Entry::index).containsExactly(2L);
  }

  /// raft-E5, raft-E6: a vote is sent once it is durable, and only one candidate gets it.
  @Test
  void voteRequested_grantedOncePerTerm_afterItIsDurable() {
    receive(SECOND, 3, new VoteRequest(new EntryId(2, 9), BASE, Cause.TIMEOUT));
    List<Envelope> before = member.takeSent();
    member.syncAll();
    List<Envelope> granted = member.takeSent();
    receive(THIRD, 3, new VoteRequest(new EntryId(2, 9), BASE, Cause.TIMEOUT));
    receive(SECOND, 3, new VoteRequest(new EntryId(2, 9), BASE, Cause.TIMEOUT));

    assertThat(before).isEmpty();
    assertThat(granted)
        .containsExactly(new Envelope(SELF, SECOND, 3, new VoteReply(Response.GRANTED, BASE)));
    assertThat(member.takeSent())
        .containsExactly(
            new Envelope(SELF, THIRD, 3, new VoteReply(Response.REJECTED, BASE)),
            new Envelope(SELF, SECOND, 3, new VoteReply(Response.GRANTED, BASE)));
  }

  /// raft-T4: a member that steps down within a term keeps its vote.
  @Test
  void defeatedCandidate_voteRequestedInSameTerm_keepsItsVote() {
    tick(2 * ELECTION_TICKS);
    receive(SECOND, 2, new PreVoteReply(Response.GRANTED, BASE));
    member.syncAll();
    receive(SECOND, 2, new VoteReply(Response.REJECTED, BASE));
    receive(THIRD, 2, new VoteReply(Response.REJECTED, BASE));
    member.takeSent();

    receive(THIRD, 2, new VoteRequest(new EntryId(1, 9), BASE, Cause.TIMEOUT));
    member.syncAll();

    assertThat(member.role().role()).isEqualTo(RoleKind.FOLLOWER);
    assertThat(member.takeSent())
        .containsExactly(new Envelope(SELF, THIRD, 2, new VoteReply(Response.REJECTED, BASE)));
  }

  /// raft-E7: a member that hears from its leader ignores campaigns.
  @Test
  void leaderHeardRecently_voteRequested_isIgnored() {
    receive(SECOND, 2, new Heartbeat(1, 0));
    member.syncAll();
    member.takeSent();

    receive(THIRD, 9, new VoteRequest(new EntryId(8, 90), BASE, Cause.TIMEOUT));
    receive(THIRD, 9, new PreVoteRequest(new EntryId(8, 90), BASE));
    member.syncAll();

    assertThat(member.takeSent()).isEmpty();
    assertThat(member.role().term()).isEqualTo(2);
  }

  /// raft-E7: the leader lease expires when the leader is silent.
  @Test
  void leaderSilentForAnElectionTimeout_preVoteRequested_isGranted() {
    receive(SECOND, 2, new Heartbeat(1, 0));
    member.syncAll();
    tick(ELECTION_TICKS);
    member.takeSent();

    receive(THIRD, 3, new PreVoteRequest(new EntryId(2, 9), BASE));
    member.syncAll();

    assertThat(member.takeSent())
        .contains(new Envelope(SELF, THIRD, 3, new PreVoteReply(Response.GRANTED, BASE)));
  }

  /// raft-E8: a leader that hears from no quorum for an election timeout steps down.
  @Test
  void leaderWithoutResponses_twoElectionTimeouts_stepsDownInSameTerm() {
    becomeLeader();

    tick(2 * ELECTION_TICKS);

    assertThat(member.role().role()).isNotEqualTo(RoleKind.LEADER);
    assertThat(member.role().term()).isEqualTo(2);
  }

  /// raft-E8: one of two peers is enough for a quorum.
  @Test
  void leaderWithOneResponsivePeer_staysLeader() {
    becomeLeader();

    for (int i = 0; i < 5 * ELECTION_TICKS; i++) {
      tick(1);
      receive(SECOND, 2, new HeartbeatReply(0, 0));
    }

    assertThat(member.isLeader()).isTrue();
  }

  /// raft-RI2, raft-RI4: only a round that started after the read confirms it.
  @Test
  void leader_readRequested_needsQuorumInLaterRound() {
    leadAndCommit();
    member.step(new Input.ReadIndex(41));
    List<Envelope> requests = member.takeSent();
    member.step(new Input.ReadIndex(42));

    receive(SECOND, 2, new HeartbeatReply(1, 0));

    assertThat(requests).contains(new Envelope(SELF, SECOND, 2, new Heartbeat(2, 1)));
    assertThat(member.reads).containsExactly(new Confirmed(41, 2));
  }

  /// raft-RI5.
  @Test
  void pendingRead_higherTermSeen_isAborted() {
    leadAndCommit();
    member.step(new Input.ReadIndex(41));

    receive(THIRD, 5, new Heartbeat(1, 0));

    assertThat(member.reads).containsExactly(new Aborted(41));
    assertThat(member.role().leader()).contains(THIRD);
  }

  /// raft-RI6: only the first response counts, and the token is dropped when the leader changes.
  @Test
  void follower_readRequested_isForwardedAndCompletedOnce() {
    receive(SECOND, 2, new Heartbeat(1, 0));
    member.takeSent();

    member.step(new Input.ReadIndex(41));
    member.step(new Input.ReadIndex(42));
    List<Envelope> requests = member.takeSent();
    receive(SECOND, 2, new ReadIndexReply(41, 17));
    receive(SECOND, 2, new ReadIndexReply(41, 18));
    receive(THIRD, 3, new Heartbeat(1, 0));
    receive(THIRD, 3, new ReadIndexReply(42, 19));

    assertThat(requests).contains(new Envelope(SELF, SECOND, 2, new ReadIndexRequest(41)));
    assertThat(member.reads).containsExactly(new Confirmed(41, 17), new Aborted(42));
  }

  /// raft-B2.
  @Test
  void follower_proposal_isForwardedOnceAndRejectionIsReported() {
    receive(SECOND, 2, new Heartbeat(1, 0));
    member.takeSent();

    member.propose(17, "x");
    List<Envelope> requests = member.takeSent();
    receive(
        SECOND,
        2,
        new RaftMessage.ForwardedProposalRejected(17, ProposalRejection.UNCOMMITTED_LIMIT));

    assertThat(requests)
        .containsExactly(
            new Envelope(SELF, SECOND, 2, new ForwardedProposal(17, ByteString.copyFromUtf8("x"))));
    assertThat(member.rejections)
        .containsExactly(new Ready.RejectedProposal(17, ProposalRejection.UNCOMMITTED_LIMIT));
  }

  /// raft-M9: a leaderless member learns the commit index from election messages.
  @Test
  void leaderlessFollower_voteRequestCarriesCommitInItsLog_commits() {
    SimulatedMember behind =
        new SimulatedMember(
            SELF,
            RaftOptions.defaults(),
            Configuration.ofVoters(List.of(SELF, SECOND, THIRD)),
            List.of(new Entry(new EntryId(2, 2), EntryKind.NORMAL, ByteString.EMPTY)),
            new HardState(new TermAndVote(2, Optional.empty()), 1));

    behind.step(
        new Input.Received(
            new Envelope(
                THIRD,
                SELF,
                3,
                new VoteRequest(new EntryId(1, 1), new EntryId(2, 2), Cause.TIMEOUT))));

    assertThat(behind.core().commitIndex()).isEqualTo(2);
  }

  /// raft-M9: a removed member stays in its term and rejects pre-votes. If only it knows that its
  /// removal is committed, its rejections carry that information.
  @Test
  void preVoteRejectedFromEarlierTerm_carriesCommitInItsLog_commits() {
    SimulatedMember unaware =
        new SimulatedMember(
            SELF,
            RaftOptions.defaults(),
            Configuration.ofVoters(List.of(SELF, SECOND, THIRD)),
            List.of(new Entry(new EntryId(2, 2), EntryKind.NORMAL, ByteString.EMPTY)),
            new HardState(new TermAndVote(3, Optional.empty()), 1));

    unaware.step(
        new Input.Received(
            new Envelope(THIRD, SELF, 2, new PreVoteReply(Response.REJECTED, new EntryId(2, 2)))));

    assertThat(unaware.core().commitIndex()).isEqualTo(2);
  }

  private void becomeLeader() {
    tick(2 * ELECTION_TICKS);
    receive(SECOND, 2, new PreVoteReply(Response.GRANTED, BASE));
    member.syncAll();
    member.takeSent();
    receive(SECOND, 2, new VoteReply(Response.GRANTED, BASE));
    assertThat(member.isLeader()).isTrue();
  }

  private void leadAndCommit() {
    becomeLeader();
    member.syncAll();
    receive(SECOND, 2, new Matched(2));
    member.takeSent();
  }

  private void tick(int count) {
    for (int i = 0; i < count && member.role().role() != RoleKind.PRE_CANDIDATE; i++) {
      member.step(new Input.Tick());
    }
  }

  private void receive(MemberId from, long term, RaftMessage message) {
    member.step(new Input.Received(new Envelope(from, SELF, term, message)));
  }
}
