package io.kvorum.server;

import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataFailure;
import io.kvorum.replica.data.MemberFiles;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.server.bootstrap.Bootstrapper;
import io.kvorum.server.bootstrap.Promotion;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.logging.StartupWait;
import io.kvorum.server.metrics.ServerMetrics;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running cluster member. The constructor creates its components in this order:
///
/// files → [MemberThreads] → [Replica] → [ClusterSide] → [ClientSide]
///
/// They are closed in reverse order, including when startup fails partway. All of them get their
/// monotonic clock from this class.
///
/// An application can embed several members. They share only JVM-wide resources: memory, logging
/// and native libraries. A member never exits the process or changes process-wide settings.
final class Member implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Member.class);
  private static final LongSupplier CLOCK = System::nanoTime;
  private static final long TICK_MILLIS = 100;

  private final MemberConfig config;
  private final Lifetime lifetime;
  private final ServerMetrics metrics;
  private final MemberFiles files;
  private final MemberThreads threads;
  private final WatchHub watches;
  private final Replica replica;
  private final ClusterSide cluster;
  private final StartChecks startChecks;
  private final ClientSide clients;
  private final AtomicBoolean isClosing = new AtomicBoolean();

  /// Starts a member and blocks until it is serving clients, which may require waiting for a
  /// quorum. Interrupt the calling thread to abort.
  ///
  /// Both callbacks run on one of the member's threads. [#close] joins that thread, so it must be
  /// called from a different one.
  ///
  /// @param failed called once with the cause of a storage failure or an internal error. The member
  ///   then stops participating in the cluster, acknowledges nothing, and should be closed. A
  ///   failure during startup also makes this method throw
  /// @param removed called once when the member has been permanently removed from the cluster; it
  ///   should then be closed
  /// @throws StartFailure if the configuration or environment prevents startup; nothing is left
  ///   running
  static Member start(MemberConfig config, Consumer<Throwable> failed, Runnable removed)
      throws StartFailure {
    return start(config, new Lifetime(failed, removed));
  }

  /// Starts a member managed by `lifetime`.
  ///
  /// @param lifetime each component is registered with it as soon as the component holds threads,
  ///   files or native memory
  static Member start(MemberConfig config, Lifetime lifetime) throws StartFailure {
    log.atInfo()
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.identity().dataDirectory())
        .addKeyValue("etcd-version", config.reportedVersion())
        .addKeyValue("snapshot-count", config.storage().snapshotEntries())
        .addKeyValue("snapshot-catchup-entries", config.storage().catchUpEntries())
        .log("starting an etcd server");
    try {
      Member member = new Member(config, lifetime);
      member.startChecks.refuseTwin();
      member.takePart();
      member.announce();
      member.startChecks.refuseInconsistency();
      member.serve();
      return member;
    } catch (Throwable failure) {
      closeAfter(failure, config, lifetime);
      throw failure;
    }
  }

  private static void closeAfter(Throwable failure, MemberConfig config, Lifetime lifetime) {
    try {
      close(config, lifetime);
    } catch (IllegalStateException incomplete) {
      failure.addSuppressed(incomplete);
    }
  }

  private Member(MemberConfig config, Lifetime lifetime) throws StartFailure {
    this.config = config;
    this.lifetime = lifetime;
    this.metrics = new ServerMetrics(config.observation(), CLOCK);
    this.files = lifetime.add(openFiles());
    files.store().onFailure(lifetime::fail);
    this.threads = new MemberThreads(lifetime, CLOCK);
    this.watches =
        lifetime.add(
            new WatchHub(
                files.store(), HeapLimits.ofProcess().watches(), threads.background(), CLOCK));
    this.replica = new Replica(config, files, watches, metrics, CLOCK, lifetime);
    this.cluster = new ClusterSide(config, replica, CLOCK, lifetime);
    this.startChecks = new StartChecks(config, replica, cluster.peerHashes(), lifetime);
    this.clients = new ClientSide(config, replica, cluster, metrics, threads);
  }

  private MemberFiles openFiles() throws StartFailure {
    StartupWait wait = StartupWait.begin("the data directory to be opened or bootstrapped");
    try (wait) {
      return Bootstrapper.open(config, logOptions());
    } catch (DataFailure e) {
      throw new StartFailure(e);
    }
  }

  private LogOptions logOptions() {
    return LogOptions.defaults(CLOCK)
        .withSync(
            config.storage().durability() == MemberConfig.Durability.NO_FSYNC
                ? LogOptions.Sync.NEVER
                : LogOptions.Sync.ALWAYS)
        .withListener(metrics.logDisk());
  }

  /// Replays the log, then connects to the peers.
  private void takePart() throws StartFailure {
    lifetime.add(threads::endClock);
    replica.start(new RaftEvents(replica, cluster.moves(), metrics, lifetime));
    lifetime.add(cluster);
    lifetime.add(clients);
    lifetime.add(this::stepBack);
    StartupWait wait = StartupWait.begin("the log to be replayed");
    try (wait) {
      replica.awaitCommitted();
    }
    replica.open(cluster.answers());
    threads.every(TICK_MILLIS, this::tick);
  }

  /// The first step of shutdown: transfers leadership to another member. A failed member is no
  /// longer the leader, so it only fails its pending requests.
  private void stepBack() {
    if (lifetime.hasFailed()) {
      cluster.close();
      replica.refuseRequests();
    } else {
      cluster
          .moves()
          .handOver(config.consensus().electionTimeout(), config.consensus().heartbeatInterval());
    }
  }

  private void tick(long nowNanos) {
    replica.tick(nowNanos);
    cluster.tick(nowNanos);
  }

  /// Publishes this member's attributes and waits until it has applied everything committed before
  /// them.
  private void announce() throws StartFailure {
    Announcement announcement =
        new Announcement(
            config,
            replica.self().value(),
            replica.proposals(),
            replica::clusterState,
            (task, delay) -> {
              var unused = threads.clock().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            });
    StartupWait wait = StartupWait.begin("a leader, and for this member to catch up with it");
    try (wait) {
      awaitJoined(lifetime.orFailure(announcement.make()));
    } catch (ExecutionException e) {
      throw new StartFailure(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartFailure("interrupted while joining the cluster", e);
    }
  }

  /// Waits for the attributes to be published, reporting any peer rejections in the meantime.
  private void awaitJoined(CompletableFuture<Void> joined)
      throws StartFailure, ExecutionException, InterruptedException {
    while (true) {
      try {
        joined.get(TICK_MILLIS, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException stillWaiting) {
        clients.reportRejections();
      }
    }
  }

  private void serve() throws StartFailure {
    clients.serve(watches);
    if (config.identity().discovery() instanceof Discovery.Join join && isLearner()) {
      lifetime.add(Promotion.seek(replica.self(), join, this::isLearner));
    }
  }

  private boolean isLearner() {
    return replica.clusterState().isLearner(replica.self());
  }

  /// Shuts the member down gracefully. It transfers leadership, drains in-flight requests,
  /// redirects clients to other members, and only then closes the log and the store. Returns once
  /// all threads have exited and all files are closed. Subsequent calls return immediately.
  ///
  /// @throws IllegalStateException if a component failed to close; all others are still closed
  @Override
  public void close() {
    if (isClosing.compareAndSet(false, true)) {
      close(config, lifetime);
    }
  }

  private static void close(MemberConfig config, Lifetime lifetime) {
    log.atInfo().addKeyValue("name", config.identity().name()).log("closing etcd server");
    lifetime.close();
    log.atInfo().addKeyValue("name", config.identity().name()).log("closed etcd server");
  }
}
