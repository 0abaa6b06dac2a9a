package io.kvorum.replica.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.peer.PeerVersionRequest;
import io.kvorum.replica.proto.peer.PeerVersionResponse;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Upgrades the cluster version and feature level (spec/operations.md §5.11, decision 17). The
/// leader does so once every member reports support for them, so the cluster is not upgraded while
/// a member is down or too old to respond. The level rises no further than some member
/// [needs][FeatureLevel#neededBy].
///
/// Thread-safe, but [#tick] must be called from a single thread.
public final class ClusterVersionMonitor {
  private static final Logger log = LoggerFactory.getLogger(ClusterVersionMonitor.class);

  /// Short enough for an upgrade to take effect within about four seconds, including an election.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  private final PeerVersionResponse localVersion;
  private final Supplier<ClusterState> cluster;
  private final Supplier<RaftStatus> status;
  private final PeerBroadcaster.Broadcast<PeerVersionRequest, PeerVersionResponse> poll;
  private final ProposalTracker proposalTracker;
  private final AtomicBoolean isPolling = new AtomicBoolean();
  private long lastPollNanos; // written only by tick()

  /// @param version the API version that this member reports
  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param status supplies the Raft node's latest published status
  public ClusterVersionMonitor(
      String version,
      Supplier<ClusterState> cluster,
      Supplier<RaftStatus> status,
      PeerBroadcaster peers,
      ProposalTracker proposalTracker) {
    this.localVersion =
        PeerVersionResponse.newBuilder()
            .setVersion(version)
            .setFeatureLevel(FeatureLevel.latest())
            .build();
    this.cluster = cluster;
    this.status = status;
    this.poll =
        peers.register(
            "Version",
            PeerVersionRequest.parser(),
            PeerVersionResponse.parser(),
            request -> completedFuture(localVersion));
    this.proposalTracker = proposalTracker;
  }

  /// Returns the version and feature level that the cluster can be upgraded to, or empty if it is
  /// up to date or a member has not responded.
  ///
  /// @param current the cluster's current version and feature level
  /// @param membership has the levels that the members need
  /// @param members the version supported by each member; empty for a member that has not responded
  static Optional<ClusterVersion> upgradeTarget(
      ClusterVersion current,
      Membership membership,
      Collection<Optional<PeerVersionResponse>> members) {
    if (members.stream().anyMatch(Optional::isEmpty)) {
      return Optional.empty();
    }
    List<PeerVersionResponse> memberVersions = members.stream().flatMap(Optional::stream).toList();
    int supportedLevel =
        memberVersions.stream()
            .mapToInt(PeerVersionResponse::getFeatureLevel)
            .min()
            .orElse(FeatureLevel.INITIAL);
    int level = FeatureLevel.neededBy(membership, supportedLevel);
    List<Optional<ApiVersion>> versions =
        memberVersions.stream().map(member -> ApiVersion.parse(member.getVersion())).toList();
    if (versions.stream().anyMatch(Optional::isEmpty)) {
      return Optional.empty();
    }
    ApiVersion lowest =
        versions.stream().flatMap(Optional::stream).min(ApiVersion::compareTo).orElseThrow();
    ClusterVersion.Builder next = current.toBuilder();
    if (ApiVersion.parse(current.getClusterVersion())
        .filter(existing -> existing.compareTo(lowest) >= 0)
        .isEmpty()) {
      next.setClusterVersion(lowest.toString());
    }
    next.setFeatureLevel(Math.max(current.getFeatureLevel(), level));
    return next.build().equals(current) ? Optional.empty() : Optional.of(next.build());
  }

  private Optional<ClusterVersion> upgradeTarget(List<Optional<PeerVersionResponse>> members) {
    ClusterState state = cluster.get();
    return state.version().flatMap(current -> upgradeTarget(current, state.membership(), members));
  }

  /// Polls the peers for their versions if this member is the leader, and would upgrade the cluster
  /// if they all ran its build. Called a few times per second.
  public void tick(long nowNanos) {
    if (nowNanos - lastPollNanos < POLL_INTERVAL.toNanos()
        || status.get().role() != RoleKind.LEADER
        || upgradeTarget(List.of(Optional.of(localVersion))).isEmpty()
        || !isPolling.compareAndSet(false, true)) {
      return;
    }
    lastPollNanos = nowNanos;
    var unused =
        poll.callAll(PeerVersionRequest.getDefaultInstance())
            .thenAccept(this::maybeUpgrade)
            .whenComplete((result, failure) -> isPolling.set(false));
  }

  private void maybeUpgrade(List<PeerBroadcaster.MemberResponse<PeerVersionResponse>> members) {
    upgradeTarget(members.stream().map(PeerBroadcaster.MemberResponse::response).toList())
        .ifPresent(this::propose);
  }

  private void propose(ClusterVersion next) {
    var unused =
        proposalTracker
            .propose(
                "update cluster version",
                LogCommand.newBuilder()
                    .setClusterVersion(
                        io.kvorum.replica.proto.command.ClusterVersion.newBuilder()
                            .setVersion(next.getClusterVersion())
                            .setFeatureLevel(next.getFeatureLevel())))
            .thenRun(() ->
                log.atInfo()
                    .addKeyValue("cluster-version", next.getClusterVersion())
                    .addKeyValue("feature-level", next.getFeatureLevel())
                    .log("updated cluster version"));
  }
}
