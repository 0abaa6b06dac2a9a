package io.kvorum.replica.membership;

import com.google.protobuf.ByteString;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.peer.CallFailure;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.peer.PeerChangeRequest;
import io.kvorum.replica.proto.peer.PeerChangeResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/// Routes this member's membership changes to the leader, whether local or remote.
///
/// Thread-safe.
public final class ChangeRouter {
  private final Supplier<RaftStatus> status;
  private final MemberChangeProposer proposer;
  private final PeerRpc peers;
  private final ProposalTracker proposalTracker;
  private final Duration timeout;

  /// @param proposer proposes changes while this member is the leader
  /// @param proposalTracker notified of changes that are known not to have been appended to any log
  /// @param timeout how long to wait for the leader's response
  public ChangeRouter(
      Supplier<RaftStatus> status,
      MemberChangeProposer proposer,
      PeerRpc peers,
      ProposalTracker proposalTracker,
      Duration timeout) {
    this.status = status;
    this.proposer = proposer;
    this.peers = peers;
    this.proposalTracker = proposalTracker;
    this.timeout = timeout;
  }

  /// Sends a change to the leader. If the leader rejects it, [ProposalTracker] is notified with
  /// `token`.
  ///
  /// @return false if too many proposals are pending, in which case the change was not appended to
  ///   any log
  public boolean propose(long token, ByteString command) {
    RaftStatus current = status.get();
    if (current.role() != RoleKind.LEADER) {
      current
          .leader()
          .ifPresentOrElse(
              peer -> forward(peer, token, command),
              () -> proposalTracker.onRejected(token, ProposalRejection.NO_LEADER));
      return true;
    }
    Optional<MembershipError> rejection = proposer.validate(command);
    rejection.ifPresent(reason -> reject(token, reason));
    return rejection.isPresent() || proposer.propose(token, command);
  }

  private void reject(long token, MembershipError reason) {
    proposalTracker.failWithoutRetry(token, new ProposalFailure.ChangeRejected(reason));
  }

  private void forward(MemberId peer, long token, ByteString command) {
    peers.call(
        peer,
        MemberChangeProposer.METHOD,
        PeerChangeRequest.newBuilder().setCommand(command).build(),
        timeout,
        Runnable::run,
        new PeerRpc.Callback<>() {
          @Override
          public void onResponse(PeerChangeResponse response) {
            switch (response.getError()) {
              case NONE, UNRECOGNIZED -> {} // the outcome is reported when the entry is applied
              case RETRYABLE ->
                  proposalTracker.onRejected(token, ProposalRejection.CONF_CHANGE_PENDING);
              case LEARNER_NOT_READY -> reject(token, MembershipError.LEARNER_NOT_READY);
              case INVALID -> reject(token, MembershipError.NOT_ENOUGH_STARTED);
              case MEMBER_NOT_FOUND -> reject(token, MembershipError.MEMBER_NOT_FOUND);
              case MEMBER_IS_UP -> reject(token, MembershipError.MEMBER_IS_UP);
              case REPLACEMENT_IN_PROGRESS ->
                  reject(token, MembershipError.REPLACEMENT_IN_PROGRESS);
              case UNHEALTHY -> reject(token, MembershipError.UNHEALTHY);
            }
          }

          @Override
          public void onFailure(CallFailure failure) {
            switch (failure) {
              case CallFailure.NotSent notSent ->
                  proposalTracker.onRejected(token, ProposalRejection.NOT_LEADER);
              case CallFailure.Rejected rejected ->
                  proposalTracker.onRejected(token, ProposalRejection.NOT_LEADER);
              case CallFailure.NoResponse noResponse -> {} // the change may still be committed
            }
          }
        });
  }
}
