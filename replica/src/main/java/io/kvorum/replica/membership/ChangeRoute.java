package io.kvorum.replica.membership;

import com.google.protobuf.ByteString;
import io.kvorum.raft.ProposalRefusal;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.MembershipRefusal;
import io.kvorum.replica.peer.CallFailure;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerCalls;
import io.kvorum.replica.peer.PeerQuestion;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/// Routes this member's membership changes to the leader, whether local or remote.
///
/// Thread-safe.
public final class ChangeRoute {
  private final Supplier<RaftStatus> status;
  private final LeaderChanges leader;
  private final PeerCalls peers;
  private final Proposals proposals;
  private final Duration patience;

  /// @param leader proposes changes while this member is the leader
  /// @param proposals notified of changes that were definitely not appended to any log
  /// @param patience how long to wait for the leader's response
  public ChangeRoute(
      Supplier<RaftStatus> status,
      LeaderChanges leader,
      PeerCalls peers,
      Proposals proposals,
      Duration patience) {
    this.status = status;
    this.leader = leader;
    this.peers = peers;
    this.proposals = proposals;
    this.patience = patience;
  }

  /// Sends a change to the leader. If the leader rejects it, [Proposals] is notified with `token`.
  ///
  /// @return false if too many proposals are pending, in which case the change was not appended to
  ///   any log
  public boolean propose(long token, ByteString command) {
    RaftStatus now = status.get();
    if (now.role() != RoleKind.LEADER) {
      now.leader()
          .ifPresentOrElse(
              peer -> ask(peer, token, command),
              () -> proposals.refused(token, ProposalRefusal.NO_LEADER));
      return true;
    }
    Optional<MembershipRefusal> refusal = leader.refusal(command);
    refusal.ifPresent(why -> refused(token, why));
    return refusal.isPresent() || leader.propose(token, command);
  }

  private void refused(long token, MembershipRefusal why) {
    proposals.failed(token, new ProposalFailure.ChangeRefused(why));
  }

  private void ask(MemberId peer, long token, ByteString command) {
    peers.ask(
        peer,
        new PeerQuestion.Change(command),
        patience,
        Runnable::run,
        new PeerCalls.Callback<>() {
          @Override
          public void answered(PeerAnswer.Change answer) {
            switch (answer.obstacle()) {
              case NONE -> {} // the outcome is reported when the entry is applied
              case FOR_NOW -> proposals.refused(token, ProposalRefusal.CHANGE_PENDING);
              case LEARNER_NOT_READY -> refused(token, MembershipRefusal.LEARNER_NOT_READY);
              case ILLEGAL -> refused(token, MembershipRefusal.NOT_ENOUGH_STARTED);
            }
          }

          @Override
          public void failed(CallFailure failure) {
            switch (failure) {
              case CallFailure.NotSent notSent ->
                  proposals.refused(token, ProposalRefusal.NOT_LEADER);
              case CallFailure.Refused refused ->
                  proposals.refused(token, ProposalRefusal.NOT_LEADER);
              case CallFailure.NoAnswer noAnswer -> {} // the change may still be committed
            }
          }
        });
  }
}
