package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.ConfigChange.Transition;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.peer.InMemoryPeerNetwork;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.peer.RecordingLeaderOperations;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Clients send membership changes to member 1 while member 2 is the leader.
class ChangeRouterTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final long LEARNER = 7;

  private final ManualClock clock = new ManualClock();
  private final ManualLoop loop = new ManualLoop();
  private final InMemoryPeerNetwork inMemoryPeerNetwork = new InMemoryPeerNetwork();
  private final Node one = new Node(ONE);
  private final Node two = new Node(TWO);
  private final List<Object> outcomes = new ArrayList<>();

  private Optional<MembershipError> replacementRejection = Optional.empty();

  private final class Node {
    final FakeRaftStatus status;
    final RecordingLeaderOperations raft;
    final MemberChangeProposer leader;
    final ChangeRouter route;
    final ProposalTracker proposalTracker;

    Node(MemberId self) {
      status = new FakeRaftStatus(self);
      raft = new RecordingLeaderOperations(status);
      leader = new MemberChangeProposer(raft, _ -> replacementRejection);
      PeerRpc calls =
          new PeerRpc(
              self.value() << 32,
              inMemoryPeerNetwork.transportFor(self),
              PeerRpc.Limits.DEFAULT,
              clock);
      inMemoryPeerNetwork.join(self, calls);
      leader.serve(calls);
      proposalTracker =
          new ProposalTracker(
              new ProposalId.Proposer(self, 1),
              ProposalLimits.of(Duration.ofSeconds(1)),
              this::propose,
              new ApplyBacklog(),
              clock,
              InstantSource.system());
      route = new ChangeRouter(status, leader, calls, proposalTracker, Duration.ofSeconds(7));
    }

    private boolean propose(long token, EntryKind kind, ByteString payload) {
      assertThat(kind).isEqualTo(EntryKind.CONFIGURATION);
      return route.propose(token, payload);
    }
  }

  @BeforeEach
  void electMemberTwo() {
    one.status.becomeFollower(TWO, 3);
    two.status.becomeLeader(3);
    one.proposalTracker.onLeaderChanged(Optional.of(TWO));
  }

  private void change(Node node, MemberChange.Builder change) {
    node.proposalTracker.submit(
        Principal.ANONYMOUS,
        LogCommand.newBuilder().setMemberChange(change),
        loop,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            outcomes.add(result);
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            outcomes.add(failure);
          }
        });
    inMemoryPeerNetwork.deliver();
  }

  private static MemberChange.Builder removeChange() {
    return MemberChange.newBuilder().setRemoved(LEARNER);
  }

  private static MemberChange.Builder promoteChange() {
    return MemberChange.newBuilder().setPromoted(LEARNER);
  }

  @Test
  void change_atAFollower_isProposedByTheLeader() {
    change(one, removeChange());

    assertThat(one.raft.all).isEmpty();
    assertThat(two.raft.all)
        .singleElement()
        .satisfies(proposedChange ->
            assertThat(proposedChange.change())
                .isEqualTo(
                    new ConfigChange.Alter(
                        List.of(new Step.Remove(new MemberId(LEARNER))), Transition.AUTOMATIC)));
  }

  private static MemberChange.Builder replaceChange() {
    return MemberChange.newBuilder()
        .setReplaced(MemberChange.Replaced.newBuilder().setOldId(3).setNewId(LEARNER));
  }

  @Test
  void replacement_allowedByLeader_isOneChange() {
    change(one, replaceChange());

    assertThat(two.raft.all).hasSize(1);
    assertThat(two.raft.all.getFirst().change())
        .isEqualTo(
            new ConfigChange.Alter(
                List.of(
                    new Step.Remove(new MemberId(3)), new Step.AddLearner(new MemberId(LEARNER))),
                Transition.AUTOMATIC));
  }

  @ParameterizedTest
  @EnumSource(names = {"MEMBER_NOT_FOUND", "MEMBER_IS_UP", "REPLACEMENT_IN_PROGRESS", "UNHEALTHY"})
  void replacement_rejectedByLeader_reportsTheReasonOnBothMembers(MembershipError reason) {
    replacementRejection = Optional.of(reason);

    change(one, replaceChange());
    change(two, replaceChange());
    loop.runAll();

    assertThat(outcomes).containsOnly(new ProposalFailure.ChangeRejected(reason)).hasSize(2);
    assertThat(two.raft.all).isEmpty();
  }

  @Test
  void peer_requestsForcedSoleMember_isIgnored() {
    change(
        one,
        MemberChange.newBuilder().setSoleMember(MemberChange.SoleMember.newBuilder().setId(1)));

    assertThat(two.raft.all).isEmpty();
  }

  @Test
  void change_temporarilyRejected_isRetried() {
    change(one, removeChange());

    assertThat(
            two.leader.onRejected(
                two.raft.all.getFirst().token(), ProposalRejection.CONF_CHANGE_PENDING))
        .isTrue();
    inMemoryPeerNetwork.deliver();
    one.proposalTracker.tick(clock.advance(Duration.ofMillis(100)));
    inMemoryPeerNetwork.deliver();

    assertThat(two.raft.all).hasSize(2);
    assertThat(outcomes).isEmpty();
  }

  @Test
  void change_cannotBeSent_isRetriedOnNextLeader() {
    inMemoryPeerNetwork.disconnect(TWO);
    change(one, removeChange());

    one.status.becomeLeader(4);
    one.proposalTracker.onLeaderChanged(Optional.of(ONE));

    assertThat(two.raft.all).isEmpty();
    assertThat(one.raft.all).hasSize(1);
  }

  @Test
  void change_acceptedByLeader_isNotRetried() {
    change(one, removeChange());
    two.leader.tick();
    two.leader.tick();
    inMemoryPeerNetwork.deliver();

    one.proposalTracker.tick(clock.advance(Duration.ofMillis(100)));
    inMemoryPeerNetwork.deliver();

    assertThat(two.raft.all).hasSize(1);
    assertThat(
            two.leader.onRejected(
                two.raft.all.getFirst().token(), ProposalRejection.CONF_CHANGE_PENDING))
        .as("already completed")
        .isFalse();
  }

  @Test
  void promotion_ofLaggingLearner_isRejectedOnBothMembers() {
    two.raft.matched.put(new MemberId(LEARNER), 899L);
    two.status.becomeLeaderWithLog(3, 1_000);

    change(one, promoteChange());
    change(two, promoteChange());
    loop.runAll();

    assertThat(outcomes)
        .containsOnly(new ProposalFailure.ChangeRejected(MembershipError.LEARNER_NOT_READY))
        .hasSize(2);
    assertThat(two.raft.all).isEmpty();
  }
}
