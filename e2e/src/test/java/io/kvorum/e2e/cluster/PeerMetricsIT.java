package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;

import io.kvorum.client.core.RpcClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks the peer connection metrics. Followers must also report on each other (spec/operations.md
/// §3).
@Tag("full")
class PeerMetricsIT {
  @Test
  void threeMembers_scraped_eachReportsBytesAndRttForBothPeers() {
    try (TestCluster kvorum = TestCluster.builder().members(3).start()) {
      List<String> ids = kvorum.members().stream().map(PeerMetricsIT::hexId).toList();
      for (TestMember member : kvorum.members()) {
        String self = hexId(member);
        List<String> others = ids.stream().filter(other -> !other.equals(self)).toList();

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

  private static String hexId(TestMember member) {
    try (RpcClient client =
        RpcClient.builder(List.of(member.endpoint())).callTimeout(Duration.ofMinutes(1)).build()) {
      return Long.toHexString(client.maintenance().status().join().getHeader().getMemberId());
    }
  }

  private static void awaitPositive(TestMember member, String series) {
    String prefix = "etcd_network_" + series + " ";
    await(series)
        .until(() ->
            scrape(member)
                .lines()
                .filter(line -> line.startsWith(prefix))
                .anyMatch(line -> Double.parseDouble(line.substring(prefix.length())) > 0));
  }

  private static String scrape(TestMember member) throws IOException {
    try (InputStream body = member.endpoint().resolve("/metrics").toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
