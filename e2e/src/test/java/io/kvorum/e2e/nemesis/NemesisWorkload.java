package io.kvorum.e2e.nemesis;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.history.LeaseRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/// All clients of a run: KV workers, lease holders, watchers, a compactor, a defragmenter, and the
/// change archive.
///
/// Each member has one worker pinned to it, so that partitioned members also get requests. The
/// other clients know all members, in different orders.
final class NemesisWorkload implements AutoCloseable {
  private static final int UNPINNED_WORKERS = 3;
  private static final int HOLDERS = 2;
  static final int MAX_PAUSE_MILLIS = 12;
  private static final int SOAK_PAUSE_MILLIS = 500;
  private static final int KUBERNETES_COMPACTION_SECONDS = 300;
  private static final int RETAINED_REVISIONS = 150;
  private static final int MAX_COMPACTION_INTERVAL_MILLIS = 4_000;
  private static final int MAX_DEFRAGMENTATION_INTERVAL_MILLIS = 1_000;

  /// Short, so that a worker whose member is down moves on quickly.
  private static final Duration PINNED_TIMEOUT = Duration.ofMillis(1_500);

  /// Longer than the server's request timeout.
  private static final Duration UNPINNED_TIMEOUT = Duration.ofSeconds(8);

  private interface Task {
    void run() throws InterruptedException;
  }

  private final List<RpcClient> clients = new ArrayList<>();
  private final List<LeaseHolder> holders = new ArrayList<>();
  private final List<KubernetesLoad> apiServers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final Recorder recorder = new Recorder();
  private final ChangeArchive changeArchive;
  private final WatchWorkload watchers;
  private final Lock suspension = new ReentrantLock();
  private volatile boolean isStopped;

  /// Starts all clients.
  NemesisWorkload(
      ServerKind kind,
      Profile profile,
      ClusterConnector clusterConnector,
      SplittableRandom random) {
    int pauseMillis = profile == Profile.SOAK ? SOAK_PAUSE_MILLIS : MAX_PAUSE_MILLIS;
    List<String> endpoints = clusterConnector.endpoints();
    List<RpcClient> unpinned = new ArrayList<>();
    for (int i = 0; i < UNPINNED_WORKERS; i++) {
      List<String> rotated = new ArrayList<>(endpoints);
      Collections.rotate(rotated, i);
      unpinned.add(client(clusterConnector, rotated, UNPINNED_TIMEOUT));
    }
    changeArchive = new ChangeArchive(unpinned.getFirst());
    watchers = new WatchWorkload(kind, unpinned, changeArchive, recorder, random.split());
    for (int i = 0; i < unpinned.size(); i++) {
      KvWorker kvWorker = new KvWorker("a" + i, unpinned.get(i), recorder, random.split());
      start(() -> kvWorker.run(pauseMillis, this::isStopped));
    }
    List<RpcClient> members = new ArrayList<>();
    for (int i = 0; i < endpoints.size(); i++) {
      RpcClient pinned = client(clusterConnector, List.of(endpoints.get(i)), PINNED_TIMEOUT);
      members.add(pinned);
      KvWorker kvWorker = new KvWorker("o" + i, pinned, recorder, random.split());
      start(() -> kvWorker.run(pauseMillis, this::isStopped));
    }
    for (int i = 0; i < HOLDERS; i++) {
      RpcClient client = unpinned.get(i % unpinned.size());
      LeaseHolder holder =
          new LeaseHolder("h" + i, client, clusterConnector, recorder, random.split());
      holders.add(holder);
      start(() -> holder.run(this::isStopped));
    }
    start(() -> watchers.run(this::isStopped));
    if (profile == Profile.SOAK) {
      startKubernetes(unpinned, random);
      return;
    }
    SplittableRandom compactions = random.split();
    start(() -> compact(unpinned.getLast(), compactions));
    if (kind == ServerKind.KVORUM) { // etcd stops serving while it defragments
      SplittableRandom defragmentations = random.split();
      start(() -> defragment(members, defragmentations));
    }
  }

  private void startKubernetes(List<RpcClient> unpinned, SplittableRandom random) {
    for (RpcClient client : unpinned) {
      KubernetesLoad apiServer =
          new KubernetesLoad("s" + apiServers.size(), client, recorder, random.split());
      apiServers.add(apiServer);
      start(() -> apiServer.run(this::isStopped));
    }
    start(() -> compactLikeKubernetes(unpinned.getLast()));
  }

  private RpcClient client(
      ClusterConnector clusterConnector, List<String> endpoints, Duration timeout) {
    RpcClient client = clusterConnector.client(endpoints, timeout);
    clients.add(client);
    return client;
  }

  private void start(Task task) {
    threads.add(
        Thread.ofVirtual()
            .name("load")
            .uncaughtExceptionHandler((_, failure) -> failures.add(failure))
            .start(() -> {
              try {
                task.run();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted", e);
              }
            }));
  }

  /// Blocks while the load is suspended. Clients call this between their requests.
  private boolean isStopped() {
    suspension.lock();
    try {
      return isStopped;
    } finally {
      suspension.unlock();
    }
  }

  private void compact(RpcClient client, SplittableRandom random) throws InterruptedException {
    while (!isStopped) {
      TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_COMPACTION_INTERVAL_MILLIS));
      long revision = changeArchive.seenRevision() - random.nextInt(RETAINED_REVISIONS);
      if (revision > 1) {
        var _ = recorder.callUnrecorded("compact", () -> client.kv().compact(revision));
      }
    }
  }

  /// At the end of each interval, compacts up to the revision at its start.
  private void compactLikeKubernetes(RpcClient client) throws InterruptedException {
    while (!isStopped) {
      long revision = Math.max(1, changeArchive.seenRevision());
      for (int i = 0; i < KUBERNETES_COMPACTION_SECONDS && !isStopped; i++) {
        TimeUnit.SECONDS.sleep(1);
      }
      var _ = recorder.callUnrecorded("compact", () -> client.kv().compact(revision));
    }
  }

  /// Makes members relocate their large values, so that faults interrupt that too.
  private void defragment(List<RpcClient> members, SplittableRandom random)
      throws InterruptedException {
    while (!isStopped) {
      TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_DEFRAGMENTATION_INTERVAL_MILLIS));
      RpcClient member = members.get(random.nextInt(members.size()));
      var _ = recorder.callUnrecorded("defragment", member.maintenance()::defragment);
    }
  }

  /// Stops all workers after their current calls. The watchers keep running.
  void stop() throws InterruptedException {
    isStopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
    Throwable failure = failures.poll();
    if (failure != null) {
      throw new IllegalStateException("a client failed", failure);
    }
  }

  /// Returns a new client for the writes that damages need.
  DamageClient damageClient() {
    return new DamageClient(clients.getFirst(), recorder, changeArchive, suspension);
  }

  Recorder recorder() {
    return recorder;
  }

  ChangeArchive archive() {
    return changeArchive;
  }

  WatchWorkload watchers() {
    return watchers;
  }

  List<KubernetesLoad> apiServers() {
    return apiServers;
  }

  /// Returns all leases of the run, with their key deletion times filled in from the archive.
  List<LeaseRecord> leases() {
    List<LeaseRecord> leases = new ArrayList<>();
    holders.forEach(holder -> leases.addAll(holder.leases()));
    apiServers.forEach(apiServer -> leases.addAll(apiServer.leases()));
    for (LeaseRecord lease : leases) {
      lease.keys().forEach(key -> changeArchive.deletedNanos(key).ifPresent(lease::recordAbsent));
    }
    return leases;
  }

  /// Closes all watches. Nothing is recorded afterward.
  void closeWatches() {
    watchers.close();
    apiServers.forEach(KubernetesLoad::close);
    changeArchive.close();
  }

  @Override
  public void close() {
    isStopped = true;
    closeWatches();
    holders.forEach(LeaseHolder::close);
    clients.forEach(RpcClient::close);
  }
}
