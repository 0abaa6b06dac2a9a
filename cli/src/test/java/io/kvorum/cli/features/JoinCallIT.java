package io.kvorum.cli.features;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.ClusterClient;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.health.Finding;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `Join` (spec/admin.md §8) on three members. No successor is ever started.
class JoinCallIT {
  @TempDir private Path directory;
  private final List<EmbeddedMember> members = new ArrayList<>();
  private final List<KvorumServer> servers = new ArrayList<>();
  private final List<RpcClient> clients = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    List<Callable<KvorumServer>> starts = new ArrayList<>();
    for (String name : List.of("n1", "n2", "n3")) {
      EmbeddedMember member = EmbeddedMember.in(directory, name);
      members.add(member);
      clients.add(RpcClient.of("http://127.0.0.1:" + member.clientPort()));
      starts.add(() ->
          member
              .builder(members)
              .features(Features.ALL)
              .set("audit-log", directory.resolve(name + ".log").toString())
              .start());
    }
    try (var executor = Executors.newCachedThreadPool()) {
      for (var server : executor.invokeAll(starts)) {
        servers.add(server.get());
      }
    }
  }

  @AfterEach
  void stop() {
    clients.forEach(RpcClient::close);
    servers.forEach(KvorumServer::close);
  }

  private static Member third(ClusterClient cluster) {
    return cluster.list().join().getMembersList().stream()
        .filter(member -> member.getName().equals("n3"))
        .findFirst()
        .orElseThrow();
  }

  private static void eventually(Runnable attempt) {
    await().atMost(Duration.ofMinutes(1)).ignoreExceptions().untilAsserted(attempt::run);
  }

  private static void assertFails(CompletableFuture<?> call, String message) {
    assertThatThrownBy(call::join).hasMessageContaining(message);
  }

  @Test
  void member_runningThenStoppedThenRemoved_isReplacedOnlyOnceAndOnlyWhileDown() {
    ClusterClient cluster = clients.getFirst().members();
    long oldId = third(cluster).getID();
    List<String> urls = List.of(members.getLast().peerUrl());
    for (RpcClient client : clients) {
      assertFails(client.members().replace(oldId, urls), "kvorum: the member is running");
    }

    servers.getLast().close();
    eventually(() -> cluster.replace(oldId, urls).join());

    Member successor = third(cluster);
    assertThat(successor.getID()).isNotEqualTo(oldId);
    assertThat(successor.getIsLearner()).isTrue();
    assertFails(cluster.replace(oldId, urls), "etcdserver: member not found");
    assertThat(new AdminClient(clients.getFirst()).doctor().join().getFindingsList())
        .extracting(Finding::getMessage)
        .anyMatch(message -> message.contains("replaced member " + Long.toHexString(oldId)));

    cluster.remove(successor.getID()).join();
    eventually(
        () -> assertFails(cluster.join(urls), "kvorum: an operator has removed this member"));
    await()
        .until(
            () -> Files.readString(directory.resolve("n1.log")),
            log -> log.contains("\"member\":\"" + Long.toHexString(oldId) + "\",\"peer_urls\""));
  }
}
