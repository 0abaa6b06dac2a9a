package io.kvorum.server.health;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.lifecycle.ServerState;
import java.util.List;
import java.util.Optional;

/// What the other members can do for the clients of one that is warming up (decision 36).
/// Immutable.
public final class ServingPeers {
  /// Below this rate in the whole cluster, few clients would notice a cold member.
  private static final long BUSY_REQUESTS_PER_SECOND = 50;

  private static final String SERVING = new ServerState.Serving().name();

  private final List<HealthReport> voters;
  private final int quorum;

  /// @param cluster reports with rates of requests, collected by a member that does not serve
  public ServingPeers(ClusterReport cluster) {
    QuorumStatus status = cluster.quorum();
    this.voters = status.available().stream().filter(ServingPeers::serves).toList();
    this.quorum = status.size();
  }

  private static boolean serves(HealthReport report) {
    return report.getHealth().getState().equals(SERVING);
  }

  /// Returns whether the voters that serve are a quorum.
  public boolean areQuorum() {
    return voters.size() >= quorum;
  }

  public boolean areBusy() {
    return voters.stream().mapToLong(HealthReport::getRequestsPerSecond).sum()
        >= BUSY_REQUESTS_PER_SECOND;
  }

  /// Returns one of them that could lead.
  public Optional<MemberId> successor() {
    return voters.stream()
        .filter(it -> !Voters.isNearlyFull(it))
        .map(it -> new MemberId(it.getHealth().getMember().getId()))
        .findFirst();
  }
}
