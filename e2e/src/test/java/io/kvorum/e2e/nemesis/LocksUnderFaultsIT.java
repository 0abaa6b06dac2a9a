package io.kvorum.e2e.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.client.Client;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.nemesis.LockReferee.Taken;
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
@Tag("soak")
class LocksUnderFaultsIT {
  private static final int SECONDS = Integer.getInteger("kvorum.locks.seconds", 10);
  private static final long SEED = Seeds.forThisRun();
  private static final int CONTENDERS = 50;

  /// Every fifth contender uses the server's Lock service.
  private static final int SERVICE_SHARE = 5;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration PATIENCE = Duration.ofMinutes(3);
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
  private final LockReferee referee = new LockReferee();
  private final AtomicInteger failures = new AtomicInteger();
  private final List<Thread> threads = new ArrayList<>();
  private final List<Client> clients = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @TempDir private Path directory;

  @Test
  void oneLock_wantedByFifty_passesInOrderWhateverFails() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).proxied().start()) {
      List<TcpProxy> proxies = new ArrayList<>();
      for (String endpoint : cluster.endpoints()) {
        int port = Integer.parseInt(endpoint.substring(endpoint.lastIndexOf(':') + 1));
        proxies.add(TcpProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
      }
      try {
        run(cluster, proxies);
      } finally {
        end();
        proxies.forEach(TcpProxy::close);
      }
    }
  }

  private void run(Cluster cluster, List<TcpProxy> proxies) throws Exception {
    startContenders(proxies.stream().map(proxy -> "127.0.0.1:" + proxy.port()).toList());
    SplittableRandom cuts = random.split();
    Thread cutting = start("cuts", () -> cutAgainAndAgain(proxies, cuts));
    Map<FaultKind, Integer> faults = causeFaults(cluster);
    cutting.interrupt();
    cutting.join();
    proxies.forEach(TcpProxy::heal);

    List<String> violations = new ArrayList<>(awaitEverybody(referee.turns()));
    violations.addAll(referee.violations());
    record(faults.values().stream().mapToInt(Integer::intValue).sum(), violations);
    assertThat(violations).as("seed 0x%x", SEED).isEmpty();
  }

  private Map<FaultKind, Integer> causeFaults(Cluster cluster) throws Exception {
    Access access = new Access(cluster.endpoints(), Optional.empty());
    try (Leadership leadership = new Leadership(access);
        Membership membership = new Membership(access)) {
      Nemesis nemesis =
          new Nemesis(
              cluster,
              new Faults(cluster, leadership, membership, random.split()),
              KINDS,
              new ArrayDeque<>(),
              this::turns,
              random.split());
      nemesis.run(System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS));
      assertThat(nemesis.violations()).isEmpty();
      return nemesis.counts();
    }
  }

  private long turns() {
    return referee.turns().values().stream().mapToInt(Integer::intValue).sum();
  }

  private void startContenders(List<String> endpoints) {
    Access access = new Access(endpoints, Optional.empty());
    channels.addAll(access.channels());
    for (int i = 0; i < CONTENDERS; i++) {
      List<String> turned = new ArrayList<>(endpoints);
      Collections.rotate(turned, i);
      Client client = access.client(turned, CALL_TIMEOUT);
      clients.add(client);
      String name = "client " + i;
      SplittableRandom own = random.split();
      LockClient contender =
          i % SERVICE_SHARE == 0
              ? new LockClient.WithService(name, client, channels, own.split())
              : new LockClient.WithSession(name, client);
      threads.add(start(name, () -> contend(contender, own)));
    }
  }

  private interface Work {
    void run() throws InterruptedException;
  }

  private static Thread start(String name, Work work) {
    return Thread.ofVirtual()
        .name(name)
        .start(
            () -> {
              try {
                work.run();
              } catch (InterruptedException _) {
                Thread.currentThread().interrupt(); // the test is over
              }
            });
  }

  private void contend(LockClient client, SplittableRandom pauses) throws InterruptedException {
    while (!Thread.currentThread().isInterrupted()) {
      long begunNanos = System.nanoTime();
      Optional<Taken> lock = client.take();
      if (lock.isEmpty()) {
        failures.incrementAndGet();
        TimeUnit.MILLISECONDS.sleep(100);
        continue;
      }
      if (referee.taken(lock.get(), System.nanoTime() - begunNanos)) {
        TimeUnit.MILLISECONDS.sleep(pauses.nextInt(3));
        referee.given(lock.get());
      }
      lock.get().release().run();
    }
  }

  /// Cuts connections between clients and members.
  private static void cutAgainAndAgain(List<TcpProxy> proxies, SplittableRandom random)
      throws InterruptedException {
    while (true) {
      TimeUnit.MILLISECONDS.sleep(random.nextInt(1_500));
      TcpProxy proxy = proxies.get(random.nextInt(proxies.size()));
      switch (random.nextInt(4)) {
        case 0 -> proxy.refuse();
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
  private List<String> awaitEverybody(Map<String, Integer> before) throws InterruptedException {
    List<String> waiting = new ArrayList<>();
    for (int i = 0; i < CONTENDERS; i++) {
      waiting.add("client " + i);
    }
    long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
    while (!waiting.isEmpty() && System.nanoTime() < deadlineNanos) {
      TimeUnit.MILLISECONDS.sleep(50);
      Map<String, Integer> now = referee.turns();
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
                turns(),
                failures.get(),
                faults,
                referee.longestWaitNanos() / 1e9,
                violations.isEmpty() ? "none" : violations.size());
    System.out.print("locks: " + row);
    String ledger = System.getProperty("kvorum.ledger", "");
    if (!ledger.isEmpty()) {
      Files.writeString(Path.of(ledger), row, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
  }

  private void end() throws InterruptedException {
    threads.forEach(Thread::interrupt);
    for (Thread thread : threads) {
      thread.join();
    }
    clients.forEach(Client::close);
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
