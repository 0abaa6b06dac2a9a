package io.kvorum.embedded;

import static io.kvorum.embedded.Calls.eventually;
import static io.kvorum.embedded.JetcdClient.TIMEOUT;
import static io.kvorum.embedded.JetcdClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.options.GetOption;
import io.kvorum.common.PortReservations;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Starts, resumes, joins, and fails durable members.
@Tag("slow")
class DurableMemberIT {
  @TempDir private Path directory;

  private DurableMember.Builder durable(String name) {
    return DurableMember.builder()
        .name(name)
        .dataDirectory(directory.resolve(name))
        .peerUrl(URI.create("http://localhost:0"));
  }

  private static JetcdClient asRoot(DurableMember member, String password) {
    return new JetcdClient(
        JetcdClient.builder(member.endpoint())
            .user(bytes("root"))
            .password(bytes(password))
            .build());
  }

  @Test
  void memberWithRootPassword_closedAndStarted_keepsItsDataAndPassword() {
    try (DurableMember member = durable("a").rootPassword("first").start();
        JetcdClient root = asRoot(member, "first")) {
      root.put("key", "value").join();
    }

    try (DurableMember member = durable("a").rootPassword("second").start();
        JetcdClient root = asRoot(member, "first");
        JetcdClient anonymous = JetcdClient.of(member.endpoint())) {
      assertThat(root.get("key")).hasSize(1);
      assertThatThrownBy(() -> anonymous.get("key")).hasMessageContaining("user name is empty");
    }
  }

  @Test
  void listenAddresses_started_listensThereAndAdvertisesTheUrls() throws IOException {
    URI clientUrl = URI.create("http://localhost:1");
    URI peerUrl = URI.create("http://localhost:2");
    InetAddress loopback = InetAddress.getLoopbackAddress();
    int clientPort = PortReservations.loopbackPort();
    int peerPort = PortReservations.loopbackPort();

    try (DurableMember member =
            DurableMember.builder()
                .dataDirectory(directory)
                .clientUrl(clientUrl)
                .initialMembers(Map.of("kvorum", peerUrl))
                .clientListenAddress(new InetSocketAddress(loopback, clientPort))
                .peerListenAddress(new InetSocketAddress(loopback, peerPort))
                .start();
        JetcdClient client = JetcdClient.of(URI.create("http://127.0.0.1:" + clientPort))) {
      var listed = client.jetcd().getClusterClient().listMember().join().getMembers().getFirst();

      assertThat(listed.getClientURIs()).containsExactly(clientUrl).contains(member.endpoint());
      assertThat(listed.getPeerURIs()).containsExactly(peerUrl);
      new Socket(loopback, peerPort).close();
    }
  }

  @Test
  void historyRetention_elapses_oldRevisionsAreCompacted() {
    try (DurableMember member = durable("a").historyRetention(Duration.ofSeconds(1)).start();
        JetcdClient client = JetcdClient.of(member.endpoint())) {
      long revision = client.put("key", "old").join().getHeader().getRevision();
      GetOption old = GetOption.builder().withRevision(revision).build();
      client.put("key", "new").join();

      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThatThrownBy(client.jetcd().getKVClient().get(bytes("key"), old)::join)
                  .hasMessageContaining("compacted"));
    }
  }

  @Test
  void clusterWithAuth_joinedWithThePassword_gainsAVoterThatCanLead() {
    try (TestCluster first = TestCluster.builder().rootPassword("secret").start();
        DurableMember second =
            durable("b").join(first.endpoints().getFirst()).rootPassword("secret").start();
        JetcdClient root = asRoot(second, "secret")) {
      assertThat(root.jetcd().getClusterClient().listMember().join().getMembers())
          .hasSize(2)
          .noneMatch(member -> member.isLearner());

      second.becomeLeader();

      assertThatThrownBy(first::leader).hasMessageContaining("no member in this JVM is the leader");
      eventually(() -> root.put("key", "value").join());
    }
  }

  @Test
  void clusterWithAuth_joinedWithoutThePassword_startFails() {
    try (TestCluster first = TestCluster.builder().rootPassword("secret").start()) {
      assertThatExceptionOfType(EmbeddedException.class)
          .isThrownBy(durable("b").join(first.endpoints().getFirst())::start)
          .withMessageContaining("authentication is enabled; set rootPassword()")
          .withMessageNotContaining("--");
    }
  }

  @Test
  void unreachableCluster_startInterrupted_releasesTheDirectory() {
    DurableMember.Builder joining = durable("b").join(URI.create("http://127.0.0.1:1"));

    Thread.currentThread().interrupt();
    assertThatExceptionOfType(EmbeddedException.class)
        .isThrownBy(joining::start)
        .withMessageContaining("interrupted");

    assertThat(Thread.interrupted()).isTrue();
    durable("b").start().close();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "cannot move a directory that is in use")
  void diskDisappears_storeIsFlushed_listenerRunsAfterTheMemberHasStopped() throws IOException {
    CompletableFuture<Thread> listenerThread = new CompletableFuture<>();
    try (DurableMember member =
        durable("a").onFailure(cause -> listenerThread.complete(Thread.currentThread())).start()) {
      try (JetcdClient client = JetcdClient.of(member.endpoint())) {
        client.put("key", "value").join();
        Files.move(directory.resolve("a"), directory.resolve("moved"));

        var unused =
            client.jetcd().getMaintenanceClient().defragmentMember(member.endpoint().toString());
        assertThat(listenerThread).succeedsWithin(TIMEOUT);
      }

      assertThat(listenerThread.join().getName()).isEqualTo("a-failure-listener");
      assertThat(member.isRunning()).isFalse();
      Files.move(directory.resolve("moved"), directory.resolve("a"));
      try (DurableMember resumed = durable("a").clientUrl(member.endpoint()).start();
          JetcdClient client = JetcdClient.of(resumed.endpoint())) {
        assertThat(client.get("key")).hasSize(1);
      }
    }
  }

  /// A member can be removed only after its peers have been connected for five seconds.
  @Test
  void member_removedFromItsCluster_listenerCanCloseIt() {
    CompletableFuture<DurableMember> started = new CompletableFuture<>();
    CompletableFuture<Throwable> closed = new CompletableFuture<>();
    try (TestCluster first = TestCluster.start();
        DurableMember second =
            durable("b")
                .join(first.endpoints().getFirst())
                .onFailure(cause -> {
                  started.join().close();
                  closed.complete(cause);
                })
                .start();
        JetcdClient client = new JetcdClient(Calls.failFast(first.members().getFirst()).build())) {
      started.complete(second);
      long id =
          client.jetcd().getClusterClient().listMember().join().getMembers().stream()
              .filter(member -> member.getName().equals("b"))
              .findAny()
              .orElseThrow()
              .getId();

      eventually(
          () -> closed.isDone() ? id : client.jetcd().getClusterClient().removeMember(id).join());

      assertThat(closed).succeedsWithin(TIMEOUT).asString().contains("b has been removed");
    }
  }
}
