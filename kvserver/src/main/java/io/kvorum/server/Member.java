package io.kvorum.server;

import static io.kvorum.server.MemberHost.CLOCK;
import static io.kvorum.server.MemberThreads.TICK_MILLIS;
import static io.kvorum.server.config.Settings.AUDIT_LOG;
import static io.kvorum.server.config.Settings.CLIENT_CERT_AUTH;
import static io.kvorum.server.config.Settings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.FEATURE_GATES;
import static io.kvorum.server.config.Settings.FORMATION_RECORD;
import static io.kvorum.server.config.Settings.HEARTBEAT_INTERVAL;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.DirectoryChangedException;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.membership.VersionJson;
import io.kvorum.server.admin.doctor.HealthReporter;
import io.kvorum.server.adoption.Adoption;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.bootstrap.Bootstrapper;
import io.kvorum.server.bootstrap.FormationGuard;
import io.kvorum.server.bootstrap.StartupProgressLogger;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.http.DebugVars;
import io.kvorum.server.http.MemberProbes;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.replacement.AutoReplace;
import io.kvorum.server.rpc.ReadinessInterceptor;
import io.kvorum.server.standby.Standby;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/// A running cluster member. It is assembled in this order:
///
/// ```
/// constructor            files, threads, watches, and the Replica (Raft, the applier, the peers)
/// ClusterServices        what the member does for its cluster: leases, integrity, health, versions
/// ClientApi              the gRPC services and their request pipeline
/// start                  replay, attach to the MemberHost, catch up, check, warm up, serve
/// ScheduledMaintenance   compaction, the archive, and the recovery from a full store
/// ```
///
/// Components are closed in reverse order, including when startup fails partway. An application can
/// embed several members. They share only JVM-wide resources: memory, logging and native libraries.
final class Member implements AutoCloseable {
  private final MemberHost host;
  private final MemberConfig config;
  private final ServerMetrics metrics;
  private final MemberResources resources;
  private final MemberStorage storage;
  private final MvccStore store;
  private final Optional<AuditLog> auditLog;
  private final MemberThreads threads;
  private final WatchHub watches;
  private final Replica replica;
  private final StorageQuota quota;
  private final StartupChecks checks;
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private Shutdown shutdown = Shutdown.FAILED_START; // confined to the thread that closes

  private enum Shutdown {
    FAILED_START,
    GRACEFUL,
    CRASH
  }

  /// Starts a member and blocks until it is serving clients, which may require waiting for a
  /// quorum. Interrupt the calling thread to abort.
  ///
  /// @param resources each component is registered with it as soon as the component holds threads,
  ///   files or native memory. A failure that is reported to it also makes this method throw
  /// @throws StartupException if the configuration or environment prevents startup; nothing is left
  ///   running
  static Member start(MemberHost host, MemberResources resources) throws StartupException {
    try {
      Member member = new Member(host, resources);
      member.start();
      return member;
    } catch (Throwable failure) {
      try (resources) {
        throw failure;
      }
    }
  }

  private Member(MemberHost host, MemberResources resources) throws StartupException {
    this.host = host;
    this.config = host.config;
    this.metrics = host.metrics;
    this.resources = resources;
    resources.add(metrics::detachMember);
    this.storage = resources.add(openStorage());
    host.directories = storage.directory().pin();
    this.store = storage.store();
    resources.add(this::skipFlushIfFailed);
    store.addFailureListener(resources::fail);
    this.auditLog = openAuditLog(); // outlives the threads that append to it
    this.threads = new MemberThreads(resources, CLOCK);
    this.watches =
        resources.add(
            new WatchHub(
                store,
                host.hooks.tune(HeapLimits.forCurrentJvm().watchLimits()),
                threads.pools().background(),
                CLOCK));
    this.replica = new Replica(host, storage, watches, CLOCK, resources);
    this.quota = new StorageQuota(config.quotaBytes().orElse(-1), store::sizeBytes);
    this.checks = new StartupChecks(config, replica);
  }

  private MemberStorage openStorage() throws StartupException {
    StartupProgressLogger wait =
        StartupProgressLogger.begin("the data directory to be opened or bootstrapped");
    try (wait) {
      LogOptions options = host.logOptions().withListener(metrics.walListener());
      Adoption.run(config, host.peers, host.lifecycle, options, config.minLeaseTtlSeconds());
      return host.autoReplace.isPresent()
          ? host.autoReplace.get().open(host.storeOptions(), options)
          : Bootstrapper.open(config, host.storeOptions(), options, host.lifecycle);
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
      AuditLog opened = resources.add(AuditLog.open(path.get(), InstantSource.system()));
      metrics.register(opened);
      return Optional.of(opened);
    } catch (IOException e) {
      throw new StartupException("cannot open the audit log", e);
    }
  }

  private void start() throws StartupException {
    var backups = new OnlineBackupSource(store, storage.tempDirectory());
    var components =
        new MemberComponents(host, resources, storage, threads, watches, replica, quota, backups);
    var cluster = new ClusterServices(components);
    threads.pools().background().execute(this::watchDirectories);
    checks.checkNotAlreadyRunning();
    resources.add(threads::stopScheduler);
    ReadinessInterceptor readiness;
    ListenerSpec.GrpcServices services;
    try {
      long authIndex = storage.currentAuthIndex();
      long lastIndex = storage.openedLog().recoveredLog().lastIndex();
      readiness =
          new ReadinessInterceptor(
              host.lifecycle::state,
              () -> store.appliedIndex() >= authIndex && hasEverCaughtUp(),
              () -> store.appliedIndex() >= lastIndex && !checks.hasInitialCheck());
      replica.start();
      services = new ClientApi(components, cluster).build(readiness, auditLog);
    } catch (IOException e) {
      throw new StartupException(e);
    }
    resources.add(cluster.lessor);
    var maintenance = new ScheduledMaintenance(components, this::isStoppingGracefully);
    resources.add(maintenance::stop);
    resources.add(this::releaseClients);
    resources.add(() -> beginShutdown(cluster));

    host.lifecycle.on(new LifecycleEvent.StepStarted("its log, and replaying it"));
    StartupProgressLogger replay = StartupProgressLogger.begin("the log to be replayed");
    try (replay) {
      replica.awaitCommitted();
    }
    boolean isRestart = hasEverCaughtUp();
    host.autoReplace.ifPresent(this::watchForStaleness);
    replica.open();
    threads.scheduleAtFixedRate(TICK_MILLIS, replica::tick);
    cluster.start();
    attach(services, cluster.standby);

    catchUp();
    if (checks.hasInitialCheck()) {
      host.lifecycle.on(new LifecycleEvent.CheckStarted("its data for corruption"));
      checks.checkInitialHash(cluster.scrubber);
    }
    recordFormation();
    startStandby(cluster.standby);
    maintenance.start();
    if (config.identity().discovery() instanceof Discovery.Join) {
      threads.scheduleAtFixedRate(
          TICK_MILLIS, now -> cluster.promoter.promoteSelf(now, cluster.validator));
    }
    if (isRestart && host.warmUp.isPresent()) {
      host.warmUp
          .get()
          .await(
              storage.tempDirectory(),
              () -> canBeSpared(cluster.health),
              host.lifecycle,
              resources,
              CLOCK);
    }
    host.onReady();
  }

  private void startStandby(Standby standby) throws StartupException {
    try {
      if (!standby.begin()) {
        throw new StartupException(
            "--standby-of: this cluster has data of its own; a standby starts from empty data directories");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while becoming a standby", e);
    }
    if (replica.clusterState().isStandby()) {
      metrics.register(standby);
    }
    resources.add(standby).start();
  }

  /// Returns whether another member leads, and a quorum of others serves clients.
  private boolean canBeSpared(HealthReporter health) {
    return replica.hasLeader() && !replica.isLeader() && health.isQuorumServing().join();
  }

  /// Stops the member if another volume takes the place of its own. This has a thread to itself,
  /// because a hung disk blocks it.
  private void watchDirectories() {
    try {
      while (true) {
        storage.directory().pin().check();
        Thread.sleep(TICK_MILLIS);
      }
    } catch (DirectoryChangedException e) {
      resources.fail(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the member is being closed
    }
  }

  private void recordFormation() throws StartupException {
    Optional<Path> file = config.get(FORMATION_RECORD);
    try {
      if (file.isPresent()) {
        FormationGuard.record(file.get());
      }
    } catch (IOException e) {
      throw new StartupException("cannot write the formation record", e);
    }
  }

  /// Until a new member has applied its own attributes, its store says nothing about the cluster's
  /// auth state: it is empty, or holds only the beginning of the log.
  private boolean hasEverCaughtUp() {
    return replica.clusterState().membership().getMembersList().stream()
        .anyMatch(
            member -> member.getId() == replica.self().value() && member.getClientUrlsCount() > 0);
  }

  private void watchForStaleness(AutoReplace replacement) {
    var monitor =
        resources.add(
            replacement.watch(
                storage.directory().identity(),
                storage.knownPeers().presentedEpoch(storage.identity().bootEpoch()),
                () -> replica.clusterState().membership().getMembersList(),
                () -> replica.peers().rejections(replica.voters()),
                resources::fail));
    resources.setRemovalFilter(monitor::onRemoved);
  }

  private void attach(ListenerSpec.GrpcServices services, Standby standby) {
    metrics.register(
        new ServerMetrics.Sources(
            store,
            replica.raft()::status,
            watches.stats(),
            replica.proposals()::pendingCount,
            replica::isLearner,
            replica::clusterState,
            quota.quotaBytes(),
            config.get(ETCD_VERSION),
            config.get(FEATURE_GATES)));
    boolean usesCertificates = config.get(CLIENT_CERT_AUTH);
    host.attach(
        services,
        new MemberProbes(
            store,
            replica,
            () -> replica.clusterState().alarms(),
            replica.reads(),
            replica.disk(),
            () -> unavailability(standby)),
        Map.of(
            "/version",
            () -> VersionJson.forClients(config.get(ETCD_VERSION), replica.clusterState()),
            "/debug/vars",
            () -> DebugVars.json(replica.raft().status())),
        () -> usesCertificates && store.auth(AuthState::of).isEnabled());
  }

  private Optional<String> unavailability(Standby standby) {
    return standby.lacksUsers()
        ? Optional.of("the standby has not copied its source yet; see 'kvorum ctl doctor'")
        : progress().rejection().map(state -> "the member is " + state.description());
  }

  /// Publishes this member's attributes and waits until it has applied everything committed before
  /// them, reporting its progress in the meantime.
  private void catchUp() throws StartupException {
    var publisher =
        new AttributePublisher(
            config,
            replica.self().value(),
            replica.proposals(),
            replica::clusterState,
            (task, delay) -> {
              var unused =
                  threads.scheduler().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            });
    CompletableFuture<Void> published = resources.propagateFailureTo(publisher.publish());
    StartupProgressLogger wait =
        StartupProgressLogger.begin("a leader, and for this member to catch up with it");
    try (wait) {
      do {
        if (host.lifecycle.on(progress()) instanceof ServerState.WaitingForQuorum) {
          host.warmUp = Optional.empty(); // clients can connect in that state, and are waiting
        }
      } while (!await(published));
    } catch (ExecutionException e) {
      throw new StartupException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while joining the cluster", e);
    }
  }

  private static boolean await(Future<Void> result)
      throws ExecutionException, InterruptedException {
    try {
      result.get(TICK_MILLIS, TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    }
  }

  private LifecycleEvent.RaftProgress progress() {
    Set<MemberId> voters = replica.voters();
    long connected =
        voters.stream()
            .filter(
                id ->
                    id.equals(replica.self())
                        || replica.peers().connections().uptime(id).isPresent())
            .count();
    return new LifecycleEvent.RaftProgress(
        CLOCK.getAsLong(),
        config.get(ELECTION_TIMEOUT),
        replica.hasLeader(),
        (int) connected,
        voters.size(),
        store.appliedIndex(),
        replica.peers().rejections(voters),
        replica.peers().highestAppliedIndex());
  }

  Replica replica() {
    return replica;
  }

  /// Shuts the member down gracefully. It transfers leadership, drains in-flight requests,
  /// redirects clients to other members, and only then closes the log and the store. Returns once
  /// all threads have exited and all files are closed. Subsequent calls return immediately.
  ///
  /// @throws IllegalStateException if a component failed to close; all others are still closed
  @Override
  public void close() {
    if (isClosing.compareAndSet(false, true)) {
      shutdown = Shutdown.GRACEFUL;
      resources.close();
    }
  }

  /// Stops the member as if its process had been killed, except that the listeners stay open.
  void crash() {
    if (isClosing.compareAndSet(false, true)) {
      shutdown = Shutdown.CRASH;
      host.detach(); // first, so that no client sees the errors that the next steps cause
      replica.raft().halt();
      resources.close();
    }
  }

  /// The first step of shutdown: transfers leadership to another member. A failed or crashing
  /// member is no longer the leader, so it only fails its pending requests.
  private void beginShutdown(ClusterServices cluster) {
    if (resources.hasFailed() || shutdown == Shutdown.CRASH) {
      cluster.lessor.close();
      replica.rejectRequests();
    } else {
      replica
          .transfers()
          .transferBeforeShutdown(
              cluster.priorityGuard::rank,
              config.get(ELECTION_TIMEOUT),
              config.get(HEARTBEAT_INTERVAL));
    }
  }

  private boolean isStoppingGracefully() {
    return shutdown == Shutdown.GRACEFUL && !resources.hasFailed();
  }

  private void releaseClients() {
    if (shutdown == Shutdown.GRACEFUL) {
      host.clients.close(); // drains the calls in flight
    }
    host.detach();
  }

  private void skipFlushIfFailed() {
    if (resources.hasFailed() || shutdown == Shutdown.CRASH) {
      store.closeWithoutFlush();
    }
  }
}
