package io.kvorum.replica.membership;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.peer.PeerRequest;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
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
public final class ClusterVersionMonitor {
  private static final Logger log = LoggerFactory.getLogger(ClusterVersionMonitor.class);

  /// Short enough for an upgrade to take effect within about four seconds, including an election.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  private final PeerResponse.Version localVersion;
  private final Supplier<ClusterState> cluster;
  private final Supplier<RaftStatus> status;
  private final PeerBroadcaster peers;
  private final ProposalTracker proposalTracker;
  private final AtomicBoolean isPolling = new AtomicBoolean();
  private long lastPollNanos; // written only by tick()

  /// @param localVersion the API version and feature level supported by this build
  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param status supplies the Raft node's latest published status
  public ClusterVersionMonitor(
      PeerResponse.Version localVersion,
      Supplier<ClusterState> cluster,
      Supplier<RaftStatus> status,
      PeerBroadcaster peers,
      ProposalTracker proposalTracker) {
    this.localVersion = localVersion;
    this.cluster = cluster;
    this.status = status;
    this.peers = peers;
    this.proposalTracker = proposalTracker;
  }

  /// Returns the version and feature level that the cluster can be upgraded to, or empty if it is
  /// up to date or a member has not responded.
  ///
  /// @param current the cluster's current version and feature level
  /// @param members the version supported by each member; empty for a member that has not responded
  static Optional<ClusterVersion> upgradeTarget(
      ClusterVersion current, Collection<Optional<PeerResponse.Version>> members) {
    if (members.stream().anyMatch(Optional::isEmpty)) {
      return Optional.empty();
    }
    List<PeerResponse.Version> memberVersions = members.stream().flatMap(Optional::stream).toList();
    int level =
        memberVersions.stream()
            .mapToInt(PeerResponse.Version::featureLevel)
            .min()
            .orElse(FeatureLevel.INITIAL);
    List<Optional<ApiVersion>> versions =
        memberVersions.stream().map(member -> ApiVersion.parse(member.version())).toList();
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

  /// Polls the peers for their versions if this member is the leader and supports a higher version
  /// or feature level than the cluster currently uses. Called a few times per second.
  public void tick(long nowNanos) {
    ClusterState state = cluster.get();
    if (state.version().isEmpty()
        || nowNanos - lastPollNanos < POLL_INTERVAL.toNanos()
        || status.get().role() != RoleKind.LEADER
        || upgradeTarget(state.version().get(), List.of(Optional.of(localVersion))).isEmpty()
        || !isPolling.compareAndSet(false, true)) {
      return;
    }
    lastPollNanos = nowNanos;
    var unused =
        peers
            .broadcast(new PeerRequest.Version(), POLL_INTERVAL)
            .thenAccept(this::maybeUpgrade)
            .whenComplete((result, failure) -> isPolling.set(false));
  }

  private void maybeUpgrade(NavigableMap<MemberId, Optional<PeerResponse.Version>> memberVersions) {
    memberVersions.put(status.get().self(), Optional.of(localVersion));
    cluster
        .get()
        .version()
        .flatMap(current -> upgradeTarget(current, memberVersions.values()))
        .ifPresent(this::propose);
  }

  private void propose(ClusterVersion next) {
    proposalTracker.submit(
        Principal.MEMBER,
        LogCommand.newBuilder()
            .setClusterVersion(
                io.kvorum.replica.proto.command.ClusterVersion.newBuilder()
                    .setVersion(next.getClusterVersion())
                    .setFeatureLevel(next.getFeatureLevel())),
        Runnable::run,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            log.atInfo()
                .addKeyValue("cluster-version", next.getClusterVersion())
                .addKeyValue("feature-level", next.getFeatureLevel())
                .log("updated cluster version");
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            log.atWarn()
                .addKeyValue("reason", failure.description())
                .log("failed to update cluster version");
          }
        });
  }
}
