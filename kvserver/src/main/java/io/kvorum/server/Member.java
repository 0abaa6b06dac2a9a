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

/// One running member. Its constructor builds all parts in this order:
///
/// files → [MemberThreads] → [Replica] → [ClusterSide] → [ClientSide]
///
/// They are closed in the opposite order, also if the start fails halfway. All parts get their
/// monotonic clock from here.
///
/// A program may run several members beside its own work. They share only what exists once per Java
/// virtual machine: memory, logging and native libraries. A member never ends the process or
/// changes its settings.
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

  /// Starts a member and returns when it serves clients. This may take until enough other members
  /// are running. To give up earlier, interrupt the thread.
  ///
  /// Both callbacks run on a thread of the member. [#close] waits for that thread, so another one
  /// has to call it.
  ///
  /// @param failed called once, with the cause, if a disk or the program turns out to be broken.
  ///   The member then takes no further part in its cluster, acknowledges nothing, and should be
  ///   closed. If this happens during the start, the start fails as well
  /// @param removed called once when the cluster has removed the member for good; it should be
  ///   closed
  /// @throws StartFailure if the settings or the environment do not allow a start; nothing is left
  ///   running
  static Member start(MemberConfig config, Consumer<Throwable> failed, Runnable removed)
      throws StartFailure {
    return start(config, new Lifetime(failed, removed));
  }

  /// Starts a member that `lifetime` closes.
  ///
  /// @param lifetime gets each part as soon as that has threads, files or native memory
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

  /// Takes part in the cluster: applies the log, then connects to the other members.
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

  /// Runs first when the member closes, and hands the leadership to another member. A member that
  /// has failed leads no longer, so it only fails the requests that still wait.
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

  /// Waits until the cluster knows this member, and this member has applied everything that was
  /// committed before.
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

  /// Waits for the announcement, and meanwhile reports peers that reject this member.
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

  /// Stops the member with little disturbance for clients. It hands over the leadership, answers
  /// requests in progress, sends clients to other members, and only then closes the log and the
  /// store. Returns when every thread has ended and every file is closed. A second call returns at
  /// once.
  ///
  /// @throws IllegalStateException if a part could not be closed, after all others were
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
