package io.kvorum.server.health;

import io.kvorum.replica.proto.peer.HealthReport;
import java.util.List;
import java.util.function.Predicate;

/// The health reports of the [available][QuorumStatus#available] voters.
///
/// @param quorum the number of voters that form a quorum
/// @param isLagging whether a voter has yet to apply an entry that a healthy one would have applied
record Voters(List<HealthReport> available, int quorum, Predicate<HealthReport> isLagging) {
  static Voters of(ClusterReport cluster) {
    QuorumStatus quorum = cluster.quorum();
    return new Voters(quorum.available(), quorum.size(), cluster::isLagging);
  }

  /// Returns the available voters whose disks are not nearly full.
  List<HealthReport> withRoom() {
    return available.stream().filter(it -> !isNearlyFull(it)).toList();
  }

  static boolean isNearlyFull(HealthReport report) {
    return report.getDisk().getDataSpace().getNearlyFull()
        || report.getDisk().getLogSpace().getNearlyFull();
  }
}
