package io.kvorum.server;

import static io.kvorum.server.config.Settings.AUDIT_LOG;
import static io.kvorum.server.config.Settings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.HEARTBEAT_INTERVAL;
import static io.kvorum.server.config.Settings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.kvorum.server.config.Settings.SNAPSHOT_COUNT;
import static io.kvorum.server.config.Settings.UNSAFE_NO_FSYNC;

import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.bootstrap.Bootstrapper;
import io.kvorum.server.bootstrap.StartupProgressLogger;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.replacement.AutoReplace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running cluster member. The constructor creates its components in this order:
///
/// files → [MemberThreads] → [Replica] → [ClusterServices] → [ApiServer]
///
/// They are closed in reverse order, including when startup fails partway. All of them get their
/// monotonic clock from this class.
///
/// An application can embed several members. They share only JVM-wide resources: memory, logging
/// and native libraries. A member never exits the process or changes process-wide settings.
final class Member implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Member.class);
  static final LongSupplier CLOCK = System::nanoTime;
  private static final long TICK_INTERVAL_MILLIS = 100;

  private final MemberConfig config;
  private final Lifecycle lifecycle;
  private final ServerMetrics metrics;
  private final Optional<AutoReplace> autoReplace;
  private final MemberStorage storage;
  private final Optional<AuditLog> auditLog;
  private final MemberThreads threads;
  private final WatchHub watches;
  private final Replica replica;
  private final ClusterServices cluster;
  private final StartupChecks startupChecks;
  private final ApiServer apiServer;
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private boolean isCrashing; // confined to the thread that set isClosing

  /// Starts a member and blocks until it is serving clients, which may require waiting for a
  /// quorum. Interrupt the calling thread to abort.
  ///
  /// @param actions outlives the member, so that it includes the recovery from an earlier one
  /// @param lifecycle each component is registered with it as soon as the component holds threads,
  ///   files or native memory. A failure that is reported to it also makes this method throw
  /// @throws StartupException if the configuration or environment prevents startup; nothing is left
  ///   running
  static Member start(
      MemberConfig config, ServerHooks hooks, AutomaticActions actions, Lifecycle lifecycle)
      throws StartupException {
    log.atInfo()
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.identity().dataDirectory())
        .addKeyValue("etcd-version", config.get(ETCD_VERSION))
        .addKeyValue("snapshot-count", config.get(SNAPSHOT_COUNT))
        .addKeyValue("snapshot-catchup-entries", config.get(SNAPSHOT_CATCHUP_ENTRIES))
        .log("starting an etcd server");
    try {
      Member member = new Member(config, hooks, actions, lifecycle);
      member.startupChecks.checkNotAlreadyRunning();
      member.startReplica();
      member.publishAttributes();
      member.startupChecks.checkInitialHash();
      member.serve();
      return member;
    } catch (Throwable failure) {
      closeAfterFailure(failure, config, lifecycle);
      throw failure;
    }
  }

  private static void closeAfterFailure(
      Throwable failure, MemberConfig config, Lifecycle lifecycle) {
    try {
      close(config, lifecycle);
    } catch (IllegalStateException closeFailure) {
      failure.addSuppressed(closeFailure);
    }
  }

  private Member(
      MemberConfig config, ServerHooks hooks, AutomaticActions actions, Lifecycle lifecycle)
      throws StartupException {
    this.config = config;
    this.lifecycle = lifecycle;
    this.metrics = new ServerMetrics(config, actions, CLOCK);
    this.autoReplace = AutoReplace.of(config, actions, CLOCK);
    this.storage = lifecycle.add(openStorage());
    lifecycle.add(this::skipFlushIfFailed);
    storage.store().addFailureListener(lifecycle::fail);
    this.auditLog = openAuditLog(); // outlives the threads that append to it
    this.threads = new MemberThreads(lifecycle, CLOCK);
    this.watches =
        lifecycle.add(
            new WatchHub(
                storage.store(),
                HeapLimits.forCurrentJvm().watchLimits(),
                threads.pools().background(),
                CLOCK));
    this.replica = new Replica(config, storage, watches, metrics, hooks, CLOCK, lifecycle);
    this.cluster =
        new ClusterServices(
            config, replica, metrics.health(), threads.pools().background(), CLOCK, lifecycle);
    metrics.register(cluster.monitor(), cluster.diskSpace());
    metrics.register(cluster.integrity().monitor(), cluster.integrity().scrubber());
    this.startupChecks = new StartupChecks(config, replica, cluster.peerHashFetcher(), lifecycle);
    this.apiServer = new ApiServer(config, replica, cluster, metrics, threads, hooks);
  }

  private MemberStorage openStorage() throws StartupException {
    StartupProgressLogger wait =
        StartupProgressLogger.begin("the data directory to be opened or bootstrapped");
    try (wait) {
      LogOptions logOptions = logOptions(config).withListener(metrics.walListener());
      return autoReplace.isPresent()
          ? autoReplace.get().open(logOptions)
          : Bootstrapper.open(config, logOptions);
    } catch (DataDirectoryException e) {
      throw new StartupException(e);
    }
  }

  private Optional<AuditLog> openAuditLog() throws StartupException {
    Optional<Path> path = config.get(AUDIT_LOG);
    if (path.isEmpty()) {
      return Optional.empty();
    }
    try {
      AuditLog opened = lifecycle.add(AuditLog.open(path.get(), InstantSource.system()));
      metrics.register(opened);
      return Optional.of(opened);
    } catch (IOException e) {
      throw new StartupException("cannot open the audit log", e);
    }
  }

  static LogOptions logOptions(MemberConfig config) {
    return LogOptions.defaults(CLOCK)
        .withSync(
            config.get(UNSAFE_NO_FSYNC) ? LogOptions.SyncMode.NEVER : LogOptions.SyncMode.ALWAYS);
  }

  /// Replays the log, then connects to the peers.
  private void startReplica() throws StartupException {
    lifecycle.add(threads::stopScheduler);
    replica.start(
        new RaftEventDispatcher(replica, cluster.leadershipTransferManager(), metrics, lifecycle));
    lifecycle.add(cluster);
    lifecycle.add(apiServer);
    lifecycle.add(this::beginShutdown);
    StartupProgressLogger wait = StartupProgressLogger.begin("the log to be replayed");
    try (wait) {
      replica.awaitCommitted();
    }
    autoReplace.ifPresent(this::watchForStaleness);
    replica.open(cluster.peerHandler());
    threads.scheduleAtFixedRate(TICK_INTERVAL_MILLIS, this::tick);
  }

  private void watchForStaleness(AutoReplace replacement) {
    var monitor =
        lifecycle.add(
            replacement.watch(
                storage.directory().identity(),
                storage.identity().bootEpoch(),
                () -> replica.clusterState().membership().getMembersList(),
                replica.peers()::rejections,
                lifecycle::fail));
    lifecycle.setRemovalFilter(monitor::onRemoved);
  }

  /// The first step of shutdown: transfers leadership to another member. A failed or crashing
  /// member is no longer the leader, so it only fails its pending requests.
  private void beginShutdown() {
    if (lifecycle.hasFailed() || isCrashing) {
      cluster.close();
      replica.rejectRequests();
    } else {
      cluster
          .leadershipTransferManager()
          .transferBeforeShutdown(config.get(ELECTION_TIMEOUT), config.get(HEARTBEAT_INTERVAL));
    }
  }

  private void tick(long nowNanos) {
    replica.tick(nowNanos);
    cluster.tick(nowNanos);
  }

  /// Publishes this member's attributes and waits until it has applied everything committed before
  /// them.
  private void publishAttributes() throws StartupException {
    AttributePublisher attributePublisher =
        new AttributePublisher(
            config,
            replica.self().value(),
            replica.proposals(),
            replica::clusterState,
            (task, delay) -> {
              var unused =
                  threads.scheduler().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            });
    StartupProgressLogger wait =
        StartupProgressLogger.begin("a leader, and for this member to catch up with it");
    try (wait) {
      awaitJoined(lifecycle.propagateFailureTo(attributePublisher.publish()));
    } catch (ExecutionException e) {
      throw new StartupException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while joining the cluster", e);
    }
  }

  /// Waits for the attributes to be published, reporting any peer rejections in the meantime.
  private void awaitJoined(CompletableFuture<Void> joined)
      throws StartupException, ExecutionException, InterruptedException {
    while (true) {
      try {
        joined.get(TICK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException ignored) {
        apiServer.reportRejections();
      }
    }
  }

  private void serve() throws StartupException {
    apiServer.serve(watches, auditLog);
    if (config.identity().discovery() instanceof Discovery.Join join
        && replica.isLearner()
        && !replica.clusterState().isReplacement(replica.self())) {
      lifecycle.add(Bootstrapper.startPromotion(replica.self(), join, replica::isLearner));
    }
  }

  /// Shuts the member down gracefully. It transfers leadership, drains in-flight requests,
  /// redirects clients to other members, and only then closes the log and the store. Returns once
  /// all threads have exited and all files are closed. Subsequent calls return immediately.
  ///
  /// @throws IllegalStateException if a component failed to close; all others are still closed
  @Override
  public void close() {
    if (isClosing.compareAndSet(false, true)) {
      close(config, lifecycle);
    }
  }

  /// Stops the member as if its process had been killed; see [ServerAdmin#crash].
  void crash() {
    if (isClosing.compareAndSet(false, true)) {
      isCrashing = true;
      apiServer.abort(); // first, so that no client sees the errors that the next steps cause
      replica.raft().halt();
      close(config, lifecycle);
    }
  }

  private void skipFlushIfFailed() {
    if (lifecycle.hasFailed() || isCrashing) {
      storage.store().closeWithoutFlush();
    }
  }

  Replica replica() {
    return replica;
  }

  ClusterServices cluster() {
    return cluster;
  }

  private static void close(MemberConfig config, Lifecycle lifecycle) {
    log.atInfo().addKeyValue("name", config.identity().name()).log("closing etcd server");
    lifecycle.close();
    log.atInfo().addKeyValue("name", config.identity().name()).log("closed etcd server");
  }
}
