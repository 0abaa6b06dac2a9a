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

/// Upgrades the cluster version and feature level (spec/operations.md §5.11, decision 13). The
/// leader does so once every member reports support for them, so the cluster is not upgraded while
/// a member is down or too old to respond.
///
/// Thread-safe, but [#tick] must be called from a single thread.
public final class ClusterVersions {
  private static final Logger log = LoggerFactory.getLogger(ClusterVersions.class);

  /// Short enough for an upgrade to take effect within about four seconds, including an election.
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final PeerAnswer.Version own;
  private final Supplier<ClusterState> cluster;
  private final Supplier<RaftStatus> status;
  private final PeerPoll peers;
  private final Proposals proposals;
  private final AtomicBoolean isUnderWay = new AtomicBoolean();
  private long askedNanos; // written only by tick()

  /// @param own the API version and feature level supported by this build
  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param status supplies the Raft node's latest published status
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

  /// Returns the version and feature level that the cluster can be upgraded to, or empty if it is
  /// up to date or a member has not responded.
  ///
  /// @param now the cluster's current version and feature level
  /// @param members the version supported by each member; empty for a member that has not responded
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

  /// Polls the peers for their versions if this member is the leader and supports more than the
  /// current cluster version or feature level. Called a few times per second.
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
