package io.kvorum.replica.membership;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerPoll;
import io.kvorum.replica.peer.PeerQuestion;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Raises the version and the feature level of the cluster (spec/operations.md §5.11, decision 13).
/// The leader does so once every member reports that its program supports them. The cluster
/// therefore stays where it is while a member is down or has a program too old to answer.
///
/// Safe for any thread, except that one thread ticks.
public final class ClusterVersions {
  private static final Logger log = LoggerFactory.getLogger(ClusterVersions.class);

  /// Short enough for an upgrade to take effect within some four seconds, an election included.
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final PeerAnswer.Version own;
  private final Supplier<ClusterState> cluster;
  private final Supplier<RaftStatus> status;
  private final PeerPoll peers;
  private final Proposals proposals;
  private final AtomicBoolean isUnderWay = new AtomicBoolean();
  private long askedNanos; // written by the thread that ticks

  /// @param own the API version and feature level that this member's program supports
  /// @param cluster the cluster's state as of the last applied batch
  /// @param status this member's status, as its Raft node last published it
  public ClusterVersions(
      PeerAnswer.Version own,
      Supplier<ClusterState> cluster,
      Supplier<RaftStatus> status,
      PeerPoll peers,
      Proposals proposals) {
    this.own = own;
    this.cluster = cluster;
    this.status = status;
    this.peers = peers;
    this.proposals = proposals;
  }

  /// Returns the version and level to which the cluster can be raised. Empty if it has reached them
  /// already, or if a member has not answered.
  ///
  /// @param now the version and level that the cluster has reached
  /// @param members what the program of each member supports; empty for a member that has not
  ///   answered
  static Optional<ClusterVersion> raised(
      ClusterVersion now, Collection<Optional<PeerAnswer.Version>> members) {
    if (members.stream().anyMatch(Optional::isEmpty)) {
      return Optional.empty();
    }
    List<PeerAnswer.Version> said = members.stream().flatMap(Optional::stream).toList();
    int level =
        said.stream().mapToInt(PeerAnswer.Version::featureLevel).min().orElse(FeatureLevel.FIRST);
    List<Optional<ApiVersion>> versions =
        said.stream().map(member -> ApiVersion.of(member.version())).toList();
    if (versions.stream().anyMatch(Optional::isEmpty)) {
      return Optional.empty();
    }
    ApiVersion lowest =
        versions.stream().flatMap(Optional::stream).min(ApiVersion::compareTo).orElseThrow();
    ClusterVersion.Builder next = now.toBuilder();
    if (ApiVersion.of(now.getClusterVersion())
        .filter(reached -> reached.compareTo(lowest) >= 0)
        .isEmpty()) {
      next.setClusterVersion(lowest.toString());
    }
    next.setFeatureLevel(Math.max(now.getFeatureLevel(), level));
    return next.build().equals(now) ? Optional.empty() : Optional.of(next.build());
  }

  /// Asks the other members for their versions if this member leads and its own program supports
  /// more than the cluster has reached. Called a few times per second.
  public void tick(long nowNanos) {
    ClusterState state = cluster.get();
    if (state.version().isEmpty()
        || nowNanos - askedNanos < INTERVAL.toNanos()
        || status.get().role() != RoleKind.LEADER
        || raised(state.version().get(), List.of(Optional.of(own))).isEmpty()
        || !isUnderWay.compareAndSet(false, true)) {
      return;
    }
    askedNanos = nowNanos;
    var unused =
        peers
            .ask(new PeerQuestion.Version(), INTERVAL)
            .thenAccept(this::decide)
            .whenComplete((result, failure) -> isUnderWay.set(false));
  }

  private void decide(NavigableMap<MemberId, Optional<PeerAnswer.Version>> said) {
    said.put(status.get().self(), Optional.of(own));
    cluster.get().version().flatMap(now -> raised(now, said.values())).ifPresent(this::propose);
  }

  private void propose(ClusterVersion next) {
    proposals.submit(
        Requester.MEMBER,
        LogCommand.newBuilder()
            .setClusterVersion(
                io.kvorum.replica.proto.command.ClusterVersion.newBuilder()
                    .setVersion(next.getClusterVersion())
                    .setFeatureLevel(next.getFeatureLevel())),
        Runnable::run,
        new Proposals.Callback() {
          @Override
          public void applied(ApplyResult result) {
            log.atInfo()
                .addKeyValue("cluster-version", next.getClusterVersion())
                .addKeyValue("feature-level", next.getFeatureLevel())
                .log("updated cluster version");
          }

          @Override
          public void failed(ProposalFailure failure) {
            log.atWarn().addKeyValue("reason", failure).log("failed to update cluster version");
          }
        });
  }
}
