package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.common.PortReservations;
import io.kvorum.raft.RoleKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// When a member warms up, and what ends the warm-up (decision 65).
@Tag("slow")
@Timeout(120)
class WarmUpIT {
  private static final Duration FOREVER = Duration.ofDays(1);

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<KvorumServer.Builder> builders = new ArrayList<>();
  private final List<KvorumServer> servers = new ArrayList<>();
  private final AtomicInteger warmUps = new AtomicInteger();
  private final CountDownLatch finish = new CountDownLatch(1);
  private final CountDownLatch interrupted = new CountDownLatch(1);

  @BeforeEach
  void formCluster(@TempDir Path directory) throws Exception {
    List<String> members = new ArrayList<>();
    for (String name : List.of("a", "b", "c")) {
      String peerUrl = newUrl();
      members.add(name + "=" + peerUrl);
      builders.add(
          KvorumServer.builder()
              .dataDir(directory.resolve(name))
              .set("name", name)
              .set("listen-client-urls", newUrl())
              .set("listen-peer-urls", peerUrl)
              .set("election-timeout", "5000")
              .warmUp(scratch -> warmUp(), FOREVER));
    }
    for (KvorumServer.Builder builder : builders) {
      builder.set("initial-cluster", String.join(",", members));
    }
    startAndAwait(builders);
  }

  private static String newUrl() throws IOException {
    return "http://127.0.0.1:" + PortReservations.loopbackPort();
  }

  private void startAndAwait(List<KvorumServer.Builder> members) throws Exception {
    for (Future<KvorumServer> started : members.stream().map(this::start).toList()) {
      servers.add(started.get());
    }
  }

  private Future<KvorumServer> start(KvorumServer.Builder builder) {
    return threads.submit(builder::start);
  }

  private void warmUp() {
    warmUps.incrementAndGet();
    try {
      finish.await();
    } catch (InterruptedException e) {
      interrupted.countDown();
      Thread.currentThread().interrupt();
    }
  }

  @AfterEach
  void stop() {
    servers.forEach(KvorumServer::close);
    threads.shutdownNow();
    threads.close();
  }

  /// Returns the position of a member that does not lead, and is not at `except`.
  private int follower(int except) {
    for (int i = 0; ; i++) {
      if (i != except && servers.get(i).admin().status().role() != RoleKind.LEADER) {
        return i;
      }
    }
  }

  private Future<KvorumServer> restartAndAwaitWarmUp(int member) {
    servers.get(member).close();
    Future<KvorumServer> restarted = start(builders.get(member));
    await().atMost(Duration.ofMinutes(1)).until(() -> warmUps.get() == 1);
    return restarted;
  }

  @Test
  void othersServe_memberRestarts_servesOnlyAfterTheWarmUp() throws Exception {
    Future<KvorumServer> restarted = restartAndAwaitWarmUp(follower(-1));
    await().during(Duration.ofSeconds(1)).until(() -> !restarted.isDone());

    finish.countDown();

    servers.add(restarted.get());
    assertThat(interrupted.getCount()).isOne();
  }

  @Test
  void warmingUp_anotherMemberStops_servesAtOnce() throws Exception {
    int member = follower(-1);
    Future<KvorumServer> restarted = restartAndAwaitWarmUp(member);

    servers.get(follower(member)).close();

    servers.add(restarted.get());
    interrupted.await();
  }

  @Test
  void warmUp_timesOut_isInterrupted() throws Exception {
    int member = follower(-1);
    builders.get(member).warmUp(scratch -> warmUp(), Duration.ofMillis(300));

    servers.add(restartAndAwaitWarmUp(member).get());

    interrupted.await();
  }

  @Test
  void warmUp_fails_memberServes() throws Exception {
    int member = follower(-1);
    builders
        .get(member)
        .warmUp(
            scratch -> {
              warmUps.incrementAndGet();
              throw new IllegalStateException("expected");
            },
            FOREVER);

    servers.add(restartAndAwaitWarmUp(member).get());
  }

  @Test
  void newClusterOrBareQuorum_started_doesNotWarmUp() throws Exception {
    servers.forEach(KvorumServer::close);

    startAndAwait(builders.subList(0, 2));

    assertThat(warmUps).hasValue(0);
  }
}
