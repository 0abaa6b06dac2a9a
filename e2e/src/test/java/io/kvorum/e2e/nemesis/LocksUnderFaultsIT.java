package io.kvorum.e2e.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.nemesis.LockChecker.HeldLock;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.e2e.proxy.TcpProxy.Direction;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Fifty clients contend for one lock while members are killed and peer and client connections are
/// cut. The lock must stay mutually exclusive and FIFO, and no client may starve.
///
/// `-Dkvorum.locks.seconds` sets how long faults are injected, `-Dkvorum.seed` reproduces the
/// random choices of a run, and `-Dkvorum.ledger=FILE` appends the result to a file.
@Tag("full")
class LocksUnderFaultsIT {
  private static final int SECONDS = Integer.getInteger("kvorum.locks.seconds", 10);
  private static final long SEED = Seeds.current();
  private static final int CONTENDERS = 50;

  /// Every fifth contender uses the server's Lock service.
  private static final int LOCK_SERVICE_ONE_IN = 5;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Set<FaultKind> KINDS =
      EnumSet.of(
          FaultKind.KILL_ONE,
          FaultKind.KILL_MAJORITY,
          FaultKind.TERMINATE,
          FaultKind.PAUSE,
          FaultKind.ISOLATE,
          FaultKind.SPLIT,
          FaultKind.ONE_WAY,
          FaultKind.RESETS,
          FaultKind.MOVE_LEADER);

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final LockChecker checker = new LockChecker();
  private final AtomicInteger failures = new AtomicInteger();
  private final List<Thread> threads = new ArrayList<>();
  private final List<RpcClient> clients = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @TempDir private Path directory;

  @Test
  void lock_contendedByFiftyUnderFaults_isAcquiredInOrder() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).proxied().start()) {
      List<TcpProxy> proxies = new ArrayList<>();
      for (String endpoint : cluster.endpoints()) {
        int port = Integer.parseInt(endpoint.substring(endpoint.lastIndexOf(':') + 1));
        proxies.add(TcpProxy.start(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
      }
      try {
        run(cluster, proxies);
      } finally {
        stopContenders();
        proxies.forEach(TcpProxy::close);
      }
    }
  }

  private void run(Cluster cluster, List<TcpProxy> proxies) throws Exception {
    startContenders(proxies.stream().map(proxy -> "127.0.0.1:" + proxy.port()).toList());
    SplittableRandom cuts = random.split();
    Thread cutting = start("cuts", () -> disconnectRepeatedly(proxies, cuts));
    Map<FaultKind, Integer> faults = injectFaults(cluster);
    cutting.interrupt();
    cutting.join();
    proxies.forEach(TcpProxy::heal);

    List<String> violations = new ArrayList<>(awaitAllAcquired(checker.acquisitions()));
    violations.addAll(checker.violations());
    record(faults.values().stream().mapToInt(Integer::intValue).sum(), violations);
    assertThat(violations).as("seed 0x%x", SEED).isEmpty();
  }

  private Map<FaultKind, Integer> injectFaults(Cluster cluster) throws Exception {
    ClusterConnector clusterConnector = new ClusterConnector(cluster.endpoints(), Optional.empty());
    try (LeaderMonitor leaderMonitor = new LeaderMonitor(clusterConnector);
        MembershipAdmin membershipAdmin = new MembershipAdmin(clusterConnector)) {
      Nemesis nemesis =
          new Nemesis(
              cluster,
              new ClusterFaultInjector(cluster, leaderMonitor, membershipAdmin, random.split()),
              Optional.empty(),
              new FaultQueue(KINDS, new ArrayDeque<>(), random.split()),
              this::totalAcquisitions,
              random.split());
      nemesis.run(System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS), Duration.ZERO);
      assertThat(nemesis.violations()).isEmpty();
      return nemesis.counts();
    }
  }

  private long totalAcquisitions() {
    return checker.acquisitions().values().stream().mapToInt(Integer::intValue).sum();
  }

  private void startContenders(List<String> endpoints) {
    ClusterConnector clusterConnector = new ClusterConnector(endpoints, Optional.empty());
    channels.addAll(clusterConnector.channels());
    for (int i = 0; i < CONTENDERS; i++) {
      List<String> rotated = new ArrayList<>(endpoints);
      Collections.rotate(rotated, i);
      RpcClient client = clusterConnector.client(rotated, CALL_TIMEOUT);
      clients.add(client);
      String name = "client " + i;
      SplittableRandom own = random.split();
      LockClient contender =
          i % LOCK_SERVICE_ONE_IN == 0
              ? new LockClient.ServiceBased(name, client, channels, own.split())
              : new LockClient.SessionBased(name, client);
      threads.add(start(name, () -> contend(contender, own)));
    }
  }

  private interface Task {
    void run() throws InterruptedException;
  }

  private static Thread start(String name, Task task) {
    return Thread.ofVirtual()
        .name(name)
        .start(() -> {
          try {
            task.run();
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt(); // the test is over
          }
        });
  }

  private void contend(LockClient client, SplittableRandom pauses) throws InterruptedException {
    while (!Thread.currentThread().isInterrupted()) {
      long startNanos = System.nanoTime();
      Optional<HeldLock> lock = client.acquire();
      if (lock.isEmpty()) {
        failures.incrementAndGet();
        TimeUnit.MILLISECONDS.sleep(100);
        continue;
      }
      if (checker.onAcquired(lock.get(), System.nanoTime() - startNanos)) {
        TimeUnit.MILLISECONDS.sleep(pauses.nextInt(3));
        checker.onReleasing(lock.get());
      }
      lock.get().release().run();
    }
  }

  /// Cuts connections between clients and members.
  private static void disconnectRepeatedly(List<TcpProxy> proxies, SplittableRandom random)
      throws InterruptedException {
    while (true) {
      TimeUnit.MILLISECONDS.sleep(random.nextInt(1_500));
      TcpProxy proxy = proxies.get(random.nextInt(proxies.size()));
      switch (random.nextInt(4)) {
        case 0 -> proxy.refuseConnections();
        case 1 -> proxy.block(Direction.FORWARD);
        case 2 -> proxy.block(Direction.BACKWARD);
        default -> {}
      }
      if (random.nextBoolean()) {
        proxy.reset();
      }
      TimeUnit.MILLISECONDS.sleep(random.nextInt(3_000));
      proxy.heal();
    }
  }

  /// Waits until every client has acquired the lock once more, and returns those that have not.
  private List<String> awaitAllAcquired(Map<String, Integer> before) throws InterruptedException {
    List<String> waiting = new ArrayList<>();
    for (int i = 0; i < CONTENDERS; i++) {
      waiting.add("client " + i);
    }
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (!waiting.isEmpty() && System.nanoTime() < deadlineNanos) {
      TimeUnit.MILLISECONDS.sleep(50);
      Map<String, Integer> now = checker.acquisitions();
      waiting.removeIf(name -> now.getOrDefault(name, 0) > before.getOrDefault(name, 0));
    }
    return waiting.stream().map(name -> name + " waits for ever").toList();
  }

  private void record(int faults, List<String> violations) throws Exception {
    String row =
        "| %s | 0x%x | %d | %d | %d | %d | %.1f s | %s |%n"
            .formatted(
                LocalDate.now(ZoneOffset.UTC),
                SEED,
                SECONDS,
                totalAcquisitions(),
                failures.get(),
                faults,
                checker.maxWaitNanos() / 1e9,
                violations.isEmpty() ? "none" : violations.size());
    System.out.print("locks: " + row);
    String ledger = System.getProperty("kvorum.ledger", "");
    if (!ledger.isEmpty()) {
      Files.writeString(Path.of(ledger), row, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
  }

  private void stopContenders() throws InterruptedException {
    threads.forEach(Thread::interrupt);
    for (Thread thread : threads) {
      thread.join();
    }
    clients.forEach(RpcClient::close);
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
