package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.client.Client;
import io.kvorum.client.KeepAlive;
import io.kvorum.client.Put;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Hangs the syncs of a real leader (decision 40).
class StalledDiskTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration TTL = Duration.ofSeconds(15);

  /// A disk counts as stalled after this timeout, so the healthy ones must stay well below it.
  private static final String ELECTION_TIMEOUT = "--election-timeout=3000";

  @AutoClose private final HttpClient http = HttpClient.newHttpClient();

  @Test
  void leader_syncsHang_handsOverAndLeasesSurvive(@TempDir Path directory) throws Exception {
    Optional<Path> compiler = ServerProcess.program("gcc");
    assumeTrue(compiler.isPresent(), "needs a C compiler: install gcc");
    Cluster.Settings settings =
        new Cluster.Settings(
            ServerKind.KVORUM,
            3,
            directory,
            OptionalInt.empty(),
            compiler,
            Optional.empty(),
            List.of(ELECTION_TIMEOUT));
    try (Cluster cluster = Cluster.start(settings)) {
      await("a leader", () -> leader(cluster).isPresent());
      ClusterMember stalled = leader(cluster).orElseThrow();
      ClusterMember follower = cluster.members().get((stalled.index() + 1) % 3);
      SyncFaults syncs = stalled.processFaults().orElseThrow().syncs();
      try (Client client =
          Client.builder("http://" + follower.endpoint()).callTimeout(TIMEOUT).build()) {
        long lease = client.lease().grant(TTL).get().getID();
        KeepAlive keepAlive = client.lease().keepAlive(lease, TTL);

        syncs.delay(Duration.ofMinutes(10));
        client.kv().put(Put.of("leased", "v").lease(lease)).get();

        long renewals = keepAlive.renewals() + 4; // more than one TTL
        await("renewals", () -> keepAlive.renewals() >= renewals || keepAlive.lost().isDone());
        assertThat(keepAlive.lost()).isNotDone();
        assertThat(client.kv().get("leased").get().getCount()).isEqualTo(1);
        await("another leader", () -> leader(cluster).filter(it -> it != stalled).isPresent());
        assertThat(get(stalled, "/readyz")).contains("[-]disk failed: disk is stalled");
        await("a healthy follower", () -> get(follower, "/readyz/disk").equals("ok\n"));
        assertThat(Files.readString(stalled.output())).contains("disk is stalled");
      }

      syncs.heal();

      await("readiness", () -> get(stalled, "/readyz").equals("ok\n"));
      await(
          "the log line", () -> Files.readString(stalled.output()).contains("disk has recovered"));
    }
  }

  private Optional<ClusterMember> leader(Cluster cluster) throws IOException, InterruptedException {
    for (ClusterMember member : cluster.members()) {
      if (get(member, "/metrics").contains("\netcd_server_is_leader 1")) {
        return Optional.of(member);
      }
    }
    return Optional.empty();
  }

  private String get(ClusterMember member, String path) throws IOException, InterruptedException {
    URI uri = URI.create("http://" + member.endpoint() + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri).version(HttpClient.Version.HTTP_1_1).timeout(TIMEOUT).build();
    return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  private static void await(String what, Callable<Boolean> condition) throws Exception {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.call()) {
      assertThat(deadlineNanos - System.nanoTime()).as("time left for %s", what).isPositive();
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }
}
