package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks the peer connection metrics. Followers must also report on each other (spec/operations.md
/// §3).
class PeerMetricsIT {

  @TempDir private Path directory;

  @Test
  void threeMembers_scraped_eachReportsBytesAndRttForBothPeers() throws Exception {
    try (Cluster cluster = Cluster.start(directory)) {
      for (ClusterMember member : cluster.members()) {
        String self = hex(member.id());
        List<String> others =
            cluster.members().stream()
                .map(other -> hex(other.id()))
                .filter(other -> !other.equals(self))
                .toList();

        for (String other : others) {
          awaitPositive(member, "peer_sent_bytes_total{To=\"%s\"}".formatted(other));
          awaitPositive(member, "peer_received_bytes_total{From=\"%s\"}".formatted(other));
          awaitPositive(member, "peer_round_trip_time_seconds_count{To=\"%s\"}".formatted(other));
          awaitPositive(member, "active_peers{Local=\"%s\",Remote=\"%s\"}".formatted(self, other));
          awaitPositive(member, "known_peers{Local=\"%s\",Remote=\"%s\"}".formatted(self, other));
        }
      }
    }
  }

  private static String hex(long memberId) {
    return Long.toHexString(memberId);
  }

  private static void awaitPositive(ClusterMember member, String series) {
    await(series).until(() -> member.process().metric("etcd_network_" + series) > 0);
  }
}
