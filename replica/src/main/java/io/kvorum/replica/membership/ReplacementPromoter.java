package io.kvorum.replica.membership;

import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.LeaderOperations;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// On the leader, promotes the learner that has replaced a voter once it has passed its
/// [Probation]. The membership marks that learner, so a new leader resumes the task.
///
/// Confined to the thread that calls [#tick].
public final class ReplacementPromoter {
  private static final Logger log = LoggerFactory.getLogger(ReplacementPromoter.class);

  private final LeaderOperations raft;
  private final Supplier<ClusterState> cluster;
  private final PeerConnectionTracker connections;
  private final ProposalTracker proposalTracker;
  private final Consumer<Member> onPromoted;
  private @Nullable Candidate candidate;

  /// A probation holds for one learner in one term.
  private record Candidate(MemberId id, long term, Probation probation) {}

  public ReplacementPromoter(
      LeaderOperations raft,
      Supplier<ClusterState> cluster,
      PeerConnectionTracker connections,
      ProposalTracker proposalTracker,
      Consumer<Member> onPromoted) {
    this.raft = raft;
    this.cluster = cluster;
    this.connections = connections;
    this.proposalTracker = proposalTracker;
    this.onPromoted = onPromoted;
  }

  /// Observes the replacement, if there is one. Called a few times per second.
  public void tick(long nowNanos) {
    RaftStatus status = raft.status();
    ClusterState state = cluster.get();
    Optional<Member> learner =
        state.membership().getMembersList().stream().filter(Member::getReplacement).findFirst();
    if (status.role() != RoleKind.LEADER || learner.isEmpty()) {
      return;
    }
    MemberId id = new MemberId(learner.get().getId());
    if (candidate == null || !candidate.id().equals(id) || candidate.term() != status.term()) {
      candidate = new Candidate(id, status.term(), new Probation(status.commitIndex(), nowNanos));
    }
    // While replicas differ, the learner is a copy of the leader that would outvote the others.
    boolean isAvailable =
        learner.get().getClientUrlsCount() > 0
            && connections.uptime(id).isPresent()
            && !raft.isDiskStalled(id)
            && !state.alarms().isActive(AlarmType.CORRUPT);
    var observation =
        new Probation.Observation(
            isAvailable, raft.matchIndexes().getOrDefault(id, 0L), status.commitIndex());
    if (candidate.probation().observe(observation, nowNanos)
        && connections.isConnectedFor(id, Probation.DURATION)) {
      candidate = null; // if the promotion fails, the next attempt follows a new probation
      promote(learner.get());
    }
  }

  private void promote(Member learner) {
    proposalTracker.submit(
        Principal.MEMBER,
        LogCommand.newBuilder()
            .setMemberChange(MemberChange.newBuilder().setPromoted(learner.getId())),
        Runnable::run,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            if (result instanceof ApplyResult.Applied) {
              onPromoted.accept(learner);
            }
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            log.atWarn()
                .addKeyValue("member-id", new MemberId(learner.getId()))
                .addKeyValue("reason", failure.description())
                .log("failed to promote a replacement");
          }
        });
  }
}
