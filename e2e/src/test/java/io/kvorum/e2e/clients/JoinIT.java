package io.kvorum.e2e.clients;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Adds members with `--join` and removes them with `kvorum leave`.
@Tag("full")
class JoinIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir Path directory;
  private final List<ServerProcess> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(ServerProcess::close);
  }

  /// Starts a member without waiting for it to become healthy.
  private ServerProcess start(String name, String... flags) throws IOException {
    return start(name, Map.of(), flags);
  }

  private ServerProcess start(String name, Map<String, String> variables, String... flags)
      throws IOException {
    Path home = Files.createDirectories(directory.resolve(name));
    int port = loopbackPort();
    String client = "http://127.0.0.1:" + port;
    String peer = "http://127.0.0.1:" + loopbackPort();
    List<String> all =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                "--data-dir=" + home.resolve("data"),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer));
    all.addAll(List.of(flags));
    ServerProcess server = ServerProcess.spawn(ServerKind.KVORUM, home, variables, port, all);
    servers.add(server);
    return server;
  }

  private static void awaitMembers(ServerProcess server, Predicate<List<Member>> condition)
      throws InterruptedException {
    try (RpcClient client = RpcClient.of(server.endpoint())) {
      awaitMembers(client, condition);
    }
  }

  private static void awaitMembers(RpcClient client, Predicate<List<Member>> condition) {
    await("the membership").until(() -> client.members().list().join().getMembersList(), condition);
  }

  private static Predicate<List<Member>> voters(int count) {
    return members ->
        members.size() == count
            && members.stream().noneMatch(Member::getIsLearner)
            && members.stream().noneMatch(member -> member.getName().isEmpty());
  }

  @Test
  void twoConcurrentJoins_oneKilledMidway_bothBecomeVotersAndLeaveCleanly() throws Exception {
    ServerProcess first = start("n0");
    first.awaitHealthy();
    ServerProcess second = start("n1", "--join=" + first.endpoint());
    ServerProcess third = start("n2", "--join=http://" + first.endpoint());
    awaitMembers(first, members -> members.size() > 1);
    third.kill();
    servers.add(third.restart());
    awaitMembers(first, voters(3));

    second.kill();
    ServerProcess restarted = second.restart();
    servers.add(restarted);
    awaitMembers(restarted, voters(3));
    try (RpcClient client = RpcClient.of(restarted.endpoint())) {
      client.kv().put("key", "value").join();
    }

    ExternalProgram ctl = ExternalProgram.kvorumCtl(directory);
    assertThat(ctl.runChecked("leave", "--endpoints=" + first.endpoint()))
        .matches("Member [0-9a-f]+ has left cluster [0-9a-f]+\n");
    assertThat(first.awaitExit(TIMEOUT)).isZero();
    awaitMembers(restarted, voters(2));
    try (RpcClient client = RpcClient.of(restarted.endpoint())) {
      assertThat(client.kv().get("key").join().getCount()).isOne();
    }
  }

  @Test
  void authEnabled_rootJoinsAndLeaves_addsAndRemovesVoter() throws Exception {
    ServerProcess first = start("n0");
    first.awaitHealthy();
    try (RpcClient root =
        RpcClient.builder(first.endpoint())
            .credentials("root", "secret")
            .allowPlaintextCredentials()
            .build()) {
      var _ = root.auth().addUser("root", "secret").join();
      var _ = root.auth().grantRole("root", "root").join();
      var _ = root.auth().enable().join();

      ServerProcess second =
          start(
              "n1",
              Map.of("KVORUM_JOIN_USER", "root", "KVORUM_JOIN_PASSWORD", "secret"),
              "--join=" + first.endpoint());
      awaitMembers(root, voters(2));

      var _ =
          ExternalProgram.kvorumCtl(directory)
              .runChecked("leave", "--endpoints=" + second.endpoint(), "--user=root:secret");
      assertThat(second.awaitExit(TIMEOUT)).isZero();
      awaitMembers(root, voters(1));
    }
  }

  @Test
  void learnerWithLostData_restarted_rejoinsAsNewMember() throws Exception {
    ServerProcess first = start("n0");
    first.awaitHealthy();
    String peerUrl = "http://127.0.0.1:" + loopbackPort();
    String[] peerFlags = {
      "--listen-peer-urls=" + peerUrl, "--initial-advertise-peer-urls=" + peerUrl
    };
    try (RpcClient client = RpcClient.of(first.endpoint())) {
      String seedUrl = client.members().list().join().getMembers(0).getPeerURLs(0);
      var _ = client.members().addLearner(List.of(peerUrl)).join();
      String cluster = "n0=" + seedUrl + ",n1=" + peerUrl;
      ServerProcess learner =
          start(
              "n1",
              peerFlags[0],
              peerFlags[1],
              "--initial-cluster=" + cluster,
              "--initial-cluster-state=existing");
      awaitMembers(first, members -> members.stream().noneMatch(m -> m.getName().isEmpty()));
      learner.kill();
    }
    Directories.delete(directory.resolve("n1").resolve("data"));

    ServerProcess _ = start("n1", peerFlags[0], peerFlags[1], "--join=" + first.endpoint());

    awaitMembers(first, voters(2));
  }
}
