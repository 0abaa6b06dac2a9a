package io.kvorum.examples;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
@KvorumTest
class RollingRestartExampleIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int REPLICAS = 5;

  /// The reboots that have begun. Each lasts until the test completes it.
  private final BlockingQueue<CompletableFuture<Void>> reboots = new LinkedBlockingQueue<>();

  @Test
  void fiveReplicas_faultDuringEachReboot_restartOneAtATime(TestCluster kvorum) throws Exception {
    TestMember member = kvorum.leader();
    try (KvorumClient client = KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT).build()) {
      List<Runnable> faults =
          List.of(
              () -> expireLeases(kvorum, client),
              () -> {
                member.crash();
                member.restart();
              },
              () -> {
                kvorum.compact();
                member.resetConnections();
              },
              kvorum::loseNextResponse,
              kvorum::loseNextResponse);
      List<CompletableFuture<Void>> replicas = startReplicas(kvorum);

      for (int i = 0; i < REPLICAS; i++) {
        CompletableFuture<Void> reboot = reboots.take();
        awaitQueueLength(client, REPLICAS - i);
        faults.get(i).run();
        awaitQueueLength(client, REPLICAS - i);
        assertThat(reboots).as("other replicas that are down").isEmpty();
        reboot.complete(null);
      }

      replicas.forEach(replica -> assertThat(replica).succeedsWithin(TIMEOUT));
      awaitQueueLength(client, 0);
    }
  }

  private List<CompletableFuture<Void>> startReplicas(TestCluster kvorum) {
    String endpoints = kvorum.endpoints().stream().map(URI::toString).collect(joining(","));
    List<CompletableFuture<Void>> replicas = new ArrayList<>();
    for (int i = 0; i < REPLICAS; i++) {
      String replica = "replica-" + i;
      replicas.add(
          CompletableFuture.runAsync(
              () -> RollingRestart.restart(endpoints, replica, _ -> reboot()),
              Thread.ofPlatform().daemon()::start));
    }
    return replicas;
  }

  private void reboot() {
    CompletableFuture<Void> reboot = new CompletableFuture<>();
    reboots.add(reboot);
    reboot.join();
  }

  private static void expireLeases(TestCluster kvorum, KvorumClient client) {
    for (var key : client.scanPrefix("restarts/")) {
      try {
        key.leaseId().ifPresent(kvorum::expireLease);
      } catch (IllegalArgumentException _) {
        // The lease has expired by itself, because the machine stalled.
      }
    }
  }

  /// The queue consists of the replica that is down, whose process is gone, and the waiting ones.
  private static void awaitQueueLength(KvorumClient client, int length) {
    await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(TIMEOUT)
        .until(() -> client.countPrefix("restarts/") == length);
  }
}
