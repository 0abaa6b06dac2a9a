package io.kvorum.e2e.clients;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.cluster.Route;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restarts a member that cannot reach a quorum (spec/operations.md §2.5).
@Tag("full")
class NoQuorumIT {
  private static final String WAITING =
      "waiting for a quorum: it has no leader, 1 of 3 voting members";
  private static final String ROOT = "--user=root:secret";

  @TempDir private Path directory;

  /// Returns the status code, a space, and the body.
  private static String http(ClusterMember member, String path, String... postedBody)
      throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(member.clientUrl() + path));
    Stream.of(postedBody).map(HttpRequest.BodyPublishers::ofString).forEach(request::POST);
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpResponse<String> response =
          client.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body();
    }
  }

  private ExternalProgram ctl(ClusterMember member) {
    return ExternalProgram.kvorumCtl(directory).with("ETCDCTL_ENDPOINTS", member.endpoint());
  }

  private static String unwrapped(ExternalProgram.Outcome outcome) {
    return outcome.output().replaceAll("\\s+", " ");
  }

  private static void awaitReadyz(ClusterMember member, String text) {
    await(text).ignoreExceptions().until(() -> http(member, "/readyz").contains(text));
  }

  private static void restartAlone(Cluster cluster, ClusterMember member) throws Exception {
    cluster.members().forEach(ClusterMember::kill);
    member.start();
    awaitReadyz(member, WAITING);
  }

  private void enableAuth(ClusterMember member) throws Exception {
    ctl(member).runChecked("user", "add", "root:secret");
    ctl(member).runChecked("auth", "enable");
  }

  @Test
  void allKilled_oneStarted_explainsItselfAndServesOnceTheOthersReturn() throws Exception {
    try (Cluster cluster = Cluster.start(directory)) {
      ClusterMember member = cluster.leader();
      enableAuth(member);
      ctl(member).runChecked(ROOT, "put", "key", "value");

      restartAlone(cluster, member);

      assertThat(http(member, "/livez")).startsWith("200");
      assertThat(http(member, "/health?serializable=true")).startsWith("200");
      assertThat(http(member, "/readyz")).startsWith("503");
      assertThat(http(member, "/health")).startsWith("503").contains("RAFT NO LEADER");
      assertThat(http(member, "/metrics"))
          .contains(
              "etcd_server_has_leader 0", "kvorum_server_state{state=\"waiting_for_quorum\"} 1");
      assertThat(http(member, "/ui/")).startsWith("200");
      assertThat(http(member, "/kvorum/v1/doctor", "{\"name\":\"root\",\"password\":\"secret\"}"))
          .contains(WAITING, "applied_index");
      assertThat(unwrapped(ctl(member).run(ROOT, "doctor")))
          .contains(WAITING, "cannot reach a quorum", "INDEX");
      assertThat(unwrapped(ctl(member).run("doctor")))
          .contains("user name is empty")
          .doesNotContain("INDEX");
      assertThat(http(member, "/v3/kv/range", "{\"key\":\"a2V5\",\"serializable\":true}"))
          .doesNotStartWith("200");

      cluster.member((cluster.members().indexOf(member) + 1) % 3).start();
      member.awaitHealthy();
      assertThat(ctl(member).runChecked(ROOT, "get", "key")).isEqualTo("key\nvalue\n");
    }
  }

  /// The member cannot know that the last entry of its log was committed.
  @Test
  void authEnabledByTheLastEntry_restartedAlone_showsOnlyItsState() throws Exception {
    try (Cluster cluster = Cluster.start(directory)) {
      ClusterMember member = cluster.leader();
      ctl(member).runChecked("put", "key", "value");
      enableAuth(member);

      restartAlone(cluster, member);

      assertThat(http(member, "/kvorum/v1/doctor", "{}")).doesNotStartWith("200");
      assertThat(http(member, "/v3/cluster/member/list", "{}")).doesNotStartWith("200");
      assertThat(http(member, "/v3/kv/range", "{\"key\":\"a2V5\",\"serializable\":true}"))
          .doesNotStartWith("200");
      assertThat(unwrapped(ctl(member).run(ROOT, "--command-timeout=1s", "doctor")))
          .contains(WAITING, "Raft index");
    }
  }

  /// An empty store has auth disabled, whatever the cluster's setting.
  @Test
  void memberThatNeverCaughtUp_withoutAQuorum_showsOnlyItsState() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).flags("--bootstrap-with-quorum").build()) {
      ClusterMember member = cluster.member(0);

      member.start();
      awaitReadyz(member, WAITING);

      for (String path : List.of("/kvorum/v1/doctor", "/kvorum/v1/top", "/kvorum/v1/clients")) {
        assertThat(http(member, path, "{}")).startsWith("503");
      }
      assertThat(http(member, "/v3/kv/range", "{\"key\":\"a2V5\",\"serializable\":true}"))
          .startsWith("503");
    }
  }

  @Test
  void stoppedGracefully_restartedAlone_servesLocalReadsAndStatus() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).stableLeader().start()) {
      ClusterMember member = cluster.followers().getFirst();
      ctl(member).runChecked("put", "key", "value");
      member.stop();

      restartAlone(cluster, member);

      assertThat(ctl(member).runChecked("get", "key", "--consistency=s")).isEqualTo("key\nvalue\n");
      assertThat(member.status().getLeader()).isZero();
      assertThat(http(member, "/v3/kv/range", "{\"key\":\"a2V5\"}"))
          .startsWith("503")
          .contains("no leader");
    }
  }

  @Test
  void newMemberWithoutPeers_doctorRun_namesTheState() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).flags("--auto-replace").build()) {
      ClusterMember member = cluster.member(0);

      member.start();

      awaitReadyz(member, "forming or joining a cluster: it is waiting for");
      assertThat(http(member, "/livez")).startsWith("200");
      assertThat(http(member, "/metrics"))
          .contains("kvorum_server_state{state=\"bootstrapping\"} 1");
      assertThat(http(member, "/kvorum/v1/doctor", "{}"))
          .startsWith("503")
          .contains("forming or joining");
      assertThat(unwrapped(ctl(member).run("--command-timeout=1s", "doctor")))
          .contains("forming or joining");
    }
  }

  /// The member accepts the clients' connections, so they must move on after its rejections.
  @Test
  void oneMemberCutOff_clientsWithAllEndpoints_everyWriteSucceeds() throws Exception {
    ExternalProgram etcdctl = ExternalProgram.etcdctl(directory);
    try (Cluster cluster = Cluster.builder(directory).proxied().start()) {
      ClusterMember member = cluster.followers().getFirst();
      member.kill();
      int index = cluster.members().indexOf(member);
      for (int offset : new int[] {1, 2}) {
        Route route = new Route(index, (index + offset) % 3);
        cluster.network().block(route);
        cluster.network().block(route.reverse());
      }
      member.start();
      awaitReadyz(member, WAITING);
      String endpoints = "--endpoints=" + member.endpoint() + "," + cluster.leader().endpoint();

      for (int i = 0; i < 10; i++) {
        etcdctl.runChecked(endpoints, "put", "key", "value");
        etcdctl.runChecked(endpoints, "get", "key");
      }
      ExternalProgram.kvorumCtl(directory).runChecked(endpoints, "put", "key", "value");
    }
  }
}
