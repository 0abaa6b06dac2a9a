package io.kvorum.client.faults;

import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.faults.Workload.Worker;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/// Runs caches, a semaphore, an election, a lock, updates, and registrations on three clients under
/// [RandomFaults], and then checks the guarantee of each [Workload].
///
/// `-Dkvorum.client.seconds` sets the minimum duration, up to 1200. `-Dkvorum.seed` selects the
/// faults and the operations, but not their interleaving.
@Tag("slow")
@KvorumTest(members = 3)
class ClientUnderFaultsIT {
  /// A round has every kind of fault, and takes about ten seconds. The gate runs one.
  private static final int DEFAULT_SECONDS = Boolean.getBoolean("kvorum.exhaustive") ? 30 : 1;

  private static final Duration DURATION =
      Duration.ofSeconds(Long.getLong("kvorum.client.seconds", DEFAULT_SECONDS));
  private static final long SEED = Long.getLong("kvorum.seed", 20_261);
  private static final int CLIENTS = 3;
  private static final Duration TIMEOUT_AND_TTL = Duration.ofSeconds(3);
  private static final int MAX_THINK_MILLIS = 40;

  private final CacheWorkload caches = new CacheWorkload();
  private final List<Workload> workloads =
      List.of(
          caches,
          new SemaphoreWorkload(),
          new ExclusionWorkload(),
          new UpdateWorkload(),
          new RegistrationWorkload());
  private final List<KvorumClient> clients = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<Reason, Integer> failures = new ConcurrentSkipListMap<>();
  private volatile boolean stopped;

  @AfterEach
  void stop() {
    stopped = true;
    threads.shutdownNow();
    clients.forEach(KvorumClient::close);
  }

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void workloads_randomFaults_keepTheirGuarantees(TestCluster kvorum) throws Exception {
    System.out.println("seed: " + SEED);
    List<Future<?>> workers = startWorkers(kvorum);
    RandomFaults faults = new RandomFaults(kvorum, clients.get(0), SEED);

    faults.run(DURATION, this::awaitProgress);
    awaitProgress();
    stopped = true;
    for (Future<?> worker : workers) {
      worker.get();
    }

    System.out.println(faults + "\nfailed calls: " + failures);
    KvorumClient verifier =
        KvorumClient.builder(kvorum.endpoints()).timeout(Duration.ofMinutes(2)).build();
    clients.add(verifier);
    Assertions.assertAll(
        workloads.stream()
            .<Executable>map(workload -> () -> System.out.println(workload.verify(verifier))));
  }

  /// Requires the clients to recover from every fault, and keeps a slow machine from passing the
  /// checks with nothing to check.
  private void awaitProgress() {
    for (Workload workload : workloads) {
      long before = workload.progress();
      await("progress of " + workload.getClass().getSimpleName())
          .pollInterval(Duration.ofMillis(10))
          .atMost(Duration.ofMinutes(5))
          .until(() -> workload.progress() > before);
    }
  }

  private List<Future<?>> startWorkers(TestCluster kvorum) {
    List<Worker> workers = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      KvorumClient client = connect(kvorum.endpoints());
      workloads.forEach(workload -> workers.addAll(workload.workers(client)));
    }
    // These caches cannot fail over, so they fall behind compactions and have to list again.
    for (URI endpoint : kvorum.endpoints()) {
      workers.add(caches.sampler(connect(List.of(endpoint))));
    }
    Random seeds = new Random(SEED);
    List<Future<?>> running = new ArrayList<>();
    for (Worker worker : workers) {
      Random random = new Random(seeds.nextLong());
      running.add(threads.submit(() -> repeat(worker, random)));
    }
    return running;
  }

  private KvorumClient connect(List<URI> endpoints) {
    KvorumClient client =
        KvorumClient.builder(endpoints)
            .timeout(TIMEOUT_AND_TTL)
            .sessionTtl(TIMEOUT_AND_TTL)
            .build();
    clients.add(client);
    return client;
  }

  private boolean repeat(Worker worker, Random random) throws InterruptedException {
    while (!stopped) {
      try {
        worker.step(random);
      } catch (ClientException e) {
        failures.merge(e.reason(), 1, Integer::sum);
      }
      Thread.sleep(random.nextInt(MAX_THINK_MILLIS));
    }
    return true;
  }
}
