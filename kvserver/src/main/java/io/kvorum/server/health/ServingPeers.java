package io.kvorum.server.health;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.lifecycle.ServerState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// What the other members can do for the clients of one that is warming up (decision 36).
/// Immutable.
public final class ServingPeers {
  /// Below this rate in the whole cluster, few clients would notice a cold member.
  private static final long BUSY_REQUESTS_PER_SECOND = 50;

  private static final String SERVING = new ServerState.Serving().name();

  private final List<HealthReport> voters;
  private final int quorum;
  private final Set<String> clientHosts = new TreeSet<>();

  /// @param cluster reports with the hosts of their clients, collected by a member that does not
  ///   serve
  public ServingPeers(ClusterReport cluster) {
    QuorumStatus status = cluster.quorum();
    this.voters = status.available().stream().filter(ServingPeers::serves).toList();
    this.quorum = status.size();
    for (var member : cluster.members()) {
      boolean isOnThisMachine =
          member.member().getPeerUrlsList().stream().allMatch(ServingPeers::isLocalUrl);
      member.response().filter(voters::contains).stream()
          .flatMap(report -> report.getClientHostsList().stream())
          .filter(host -> isOnThisMachine || !ListenUrl.isLoopback(host))
          .forEach(clientHosts::add);
    }
  }

  private static boolean serves(HealthReport report) {
    return report.getHealth().getState().equals(SERVING);
  }

  private static boolean isLocalUrl(String url) {
    try {
      return ListenUrl.parse(url).isLocal();
    } catch (ListenUrl.InvalidUrlException e) {
      return false;
    }
  }

  /// Returns whether the voters that serve are a quorum.
  public boolean areQuorum() {
    return voters.size() >= quorum;
  }

  public boolean areBusy() {
    return voters.stream().mapToLong(HealthReport::getRequestsPerSecond).sum()
        >= BUSY_REQUESTS_PER_SECOND;
  }

  /// Returns whether a client at the address `host` is connected to one of them.
  public boolean haveClientAt(String host) {
    return clientHosts.contains(host);
  }

  /// Returns one of them that could lead.
  public Optional<MemberId> successor() {
    return voters.stream()
        .filter(it -> !Voters.isNearlyFull(it))
        .map(it -> new MemberId(it.getHealth().getMember().getId()))
        .findFirst();
  }
}
