package io.kvorum.replica.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.LeaderOperations;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Promotes the learners that need no operator.
///
/// * A learner that has replaced a voter is promoted by the leader, after a [StabilizationPeriod].
///   The membership marks that learner, so a new leader resumes the task.
/// * A learner that was started with `--join` proposes its own promotion, which the leader rejects
///   until it has caught up.
///
/// Confined to the thread that calls [#tick].
public final class LearnerPromoter {
  private static final Logger log = LoggerFactory.getLogger(LearnerPromoter.class);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  private final LeaderOperations raft;
  private final Supplier<ClusterState> cluster;
  private final PeerConnectionTracker connections;
  private final ProposalTracker proposalTracker;
  private final AutomaticActions actions;
  private final BooleanSupplier isDisputed;
  private @Nullable Candidate candidate;
  private CompletableFuture<Void> ownPromotion = completedFuture(null);
  private OptionalLong lastAttemptNanos = OptionalLong.empty();

  /// A stabilization period holds for one learner in one term.
  private record Candidate(MemberId id, long term, StabilizationPeriod period) {}

  /// @param isDisputed whether this member's state differs from another's, and no majority confirms
  ///   it
  public LearnerPromoter(
      LeaderOperations raft,
      Supplier<ClusterState> cluster,
      PeerConnectionTracker connections,
      ProposalTracker proposalTracker,
      AutomaticActions actions,
      BooleanSupplier isDisputed) {
    this.raft = raft;
    this.cluster = cluster;
    this.connections = connections;
    this.proposalTracker = proposalTracker;
    this.actions = actions;
    this.isDisputed = isDisputed;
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
      candidate =
          new Candidate(id, status.term(), new StabilizationPeriod(status.commitIndex(), nowNanos));
    }
    boolean isAvailable =
        learner.get().getClientUrlsCount() > 0
            && connections.uptime(id).isPresent()
            && !raft.isDiskStalled(id)
            && !replicasDiffer();
    var observation =
        new StabilizationPeriod.Observation(
            isAvailable, raft.matchIndexes().getOrDefault(id, 0L), status.commitIndex());
    if (candidate.period().observe(observation, nowNanos)
        && connections.isConnectedFor(id, StabilizationPeriod.DURATION)) {
      candidate = null; // if the promotion fails, the next attempt follows a new period
      var unused =
          promote(
              id,
              () ->
                  actions.record(
                      AutomaticActions.Kind.MEMBER_PROMOTE,
                      "promoted member %s, which has replaced a voter".formatted(id)));
    }
  }

  /// Proposes this member's promotion if it is a learner that has joined, and none is in flight.
  /// Called a few times per second once it serves clients.
  public void promoteSelf(long nowNanos, ReconfigurationValidator validator) {
    MemberId self = raft.status().self();
    if (cluster.get().isLearner(self)
        && !cluster.get().isReplacement(self)
        && !replicasDiffer()
        && ownPromotion.isDone()
        && nowNanos - lastAttemptNanos.orElse(nowNanos - RETRY_INTERVAL.toNanos())
            >= RETRY_INTERVAL.toNanos()
        && validator.validate(promotion(self)).isEmpty()) {
      lastAttemptNanos = OptionalLong.of(nowNanos);
      ownPromotion =
          promote(
              self,
              () ->
                  log.atInfo()
                      .addKeyValue("member-id", self)
                      .log("this member has caught up and is now a voter"));
    }
  }

  /// A learner is a copy of the leader, which must not gain a vote while it may be the wrong side.
  private boolean replicasDiffer() {
    return isDisputed.getAsBoolean() || cluster.get().alarms().isActive(AlarmType.CORRUPT);
  }

  private CompletableFuture<Void> promote(MemberId learner, Runnable onSuccess) {
    return proposalTracker
        .propose("promote a learner", LogCommand.newBuilder().setMemberChange(promotion(learner)))
        .thenAccept(result -> {
          if (result instanceof ApplyResult.Applied) {
            onSuccess.run();
          }
        });
  }

  private static MemberChange promotion(MemberId learner) {
    return MemberChange.newBuilder().setPromoted(learner.value()).build();
  }
}
