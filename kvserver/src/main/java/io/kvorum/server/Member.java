package io.kvorum.server;

import static io.kvorum.server.MemberHost.CLOCK;
import static io.kvorum.server.config.Settings.AUDIT_LOG;
import static io.kvorum.server.config.Settings.AUTO_DISARM_NOSPACE;
import static io.kvorum.server.config.Settings.BCRYPT_COST;
import static io.kvorum.server.config.Settings.CLIENT_CERT_AUTH;
import static io.kvorum.server.config.Settings.COMPACT_HASH_CHECK_TIME;
import static io.kvorum.server.config.Settings.CORRUPT_CHECK_TIME;
import static io.kvorum.server.config.Settings.DIVERGENCE_CHECK_INTERVAL;
import static io.kvorum.server.config.Settings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.FEATURE_GATES;
import static io.kvorum.server.config.Settings.FORMATION_RECORD;
import static io.kvorum.server.config.Settings.HEARTBEAT_INTERVAL;
import static io.kvorum.server.config.Settings.MAX_KEY_BYTES;
import static io.kvorum.server.config.Settings.MAX_LEARNERS;
import static io.kvorum.server.config.Settings.MAX_TXN_OPS;
import static io.kvorum.server.config.Settings.READ_MEMORY_BYTES;
import static io.kvorum.server.config.Settings.RESERVE_DISK_SPACE;
import static io.kvorum.server.config.Settings.SCRUB_INTERVAL;
import static io.kvorum.server.config.Settings.STRICT_RECONFIG_CHECK;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.backup.archive.Archiver;
import io.kvorum.common.DirectoryChangedException;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.data.UndoWindowTrimmer;
import io.kvorum.replica.integrity.CheckIntervals;
import io.kvorum.replica.integrity.CorruptAlarm;
import io.kvorum.replica.integrity.CorruptionLatch;
import io.kvorum.replica.integrity.DivergenceMonitor;
import io.kvorum.replica.integrity.Scrubber;
import io.kvorum.replica.lease.ForwardingLessor;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.maintenance.AlarmDisarmer;
import io.kvorum.replica.maintenance.AutoCompactor;
import io.kvorum.replica.maintenance.CompactionPolicy;
import io.kvorum.replica.maintenance.QuotaCompactor;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.membership.ClusterVersionMonitor;
import io.kvorum.replica.membership.LearnerPromoter;
import io.kvorum.replica.membership.ReconfigurationChecks;
import io.kvorum.replica.membership.ReconfigurationValidator;
import io.kvorum.replica.membership.VersionJson;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.admin.AdminService;
import io.kvorum.server.admin.clients.ClientInspector;
import io.kvorum.server.admin.doctor.ClusterMonitor;
import io.kvorum.server.admin.doctor.Doctor;
import io.kvorum.server.admin.doctor.HealthReporter;
import io.kvorum.server.admin.doctor.HistorySourceMonitor;
import io.kvorum.server.admin.inspect.StoreInspector;
import io.kvorum.server.admission.ReadBudget;
import io.kvorum.server.adoption.Adoption;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.bootstrap.Bootstrapper;
import io.kvorum.server.bootstrap.FormationGuard;
import io.kvorum.server.bootstrap.StartupProgressLogger;
import io.kvorum.server.cluster.ClusterService;
import io.kvorum.server.cluster.LeaderPriorityGuard;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.http.DebugVars;
import io.kvorum.server.http.MemberProbes;
import io.kvorum.server.kv.KvService;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.lock.CoordinationServices;
import io.kvorum.server.maintenance.MaintenanceService;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.repair.RepairSource;
import io.kvorum.server.replacement.AutoReplace;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.ClientServices;
import io.kvorum.server.rpc.DiskSpaceGuard;
import io.kvorum.server.rpc.KeySizeLimiter;
import io.kvorum.server.rpc.ReadIndexBarrier;
import io.kvorum.server.rpc.ReadinessInterceptor;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.ServiceContext;
import io.kvorum.server.rpc.WriteExecutor;
import io.kvorum.server.standby.Standby;
import io.kvorum.server.standby.StandbyLimits;
import io.kvorum.server.standby.StandbyService;
import io.kvorum.server.watch.WatchService;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// A running cluster member. This file is the whole assembly, in order:
///
/// ```
/// constructor            files, threads, watches, and the Replica (Raft, the applier, the peers)
/// buildClusterServices   what the member does for its cluster: leases, integrity, health, versions
/// buildClientApi         the gRPC services and their request pipeline
/// start                  replay, attach to the MemberHost, catch up, check, warm up, serve
/// scheduleMaintenance    compaction, backups, and the recovery from a full store
/// ```
///
/// Components are closed in reverse order, including when startup fails partway. An application can
/// embed several members. They share only JVM-wide resources: memory, logging and native libraries.
final class Member implements AutoCloseable {
  private static final long TICK_MILLIS = 100;
  private static final long SLOW_TICK_MILLIS = 1000;
  private static final long ARCHIVE_FLUSH_SECONDS = 2;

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
  private final OnlineBackupSource backups;
  private final StartupChecks checks;
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private Shutdown shutdown = Shutdown.FAILED_START; // confined to the thread that closes

  private enum Shutdown {
    FAILED_START,
    GRACEFUL,
    CRASH
  }

  /// The cluster services on which the client API builds.
  private record ClusterServices(
      PeerBroadcaster broadcaster,
      ForwardingLessor lessor,
      ReconfigurationValidator validator,
      LearnerPromoter promoter,
      Scrubber scrubber,
      HealthReporter health,
      ClusterMonitor monitor,
      DiskSpaceGuard diskGuard,
      LeaderPriorityGuard priorityGuard,
      Standby standby,
      List<LongConsumer> ticks) {}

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
      member.start(member.buildClusterServices());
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
    this.backups = new OnlineBackupSource(store, storage.tempDirectory());
    this.checks = new StartupChecks(config, replica);
  }

  private MemberStorage openStorage() throws StartupException {
    StartupProgressLogger wait =
        StartupProgressLogger.begin("the data directory to be opened or bootstrapped");
    try (wait) {
      LogOptions options = host.logOptions().withListener(metrics.walListener());
      Adoption.run(config, host.peers, host.lifecycle, options, minLeaseTtlSeconds());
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

  private ClusterServices buildClusterServices() {
    MemberId self = replica.self();
    long nowNanos = CLOCK.getAsLong();
    Supplier<RaftStatus> raft = replica.raft()::status;
    Supplier<ClusterState> cluster = replica::clusterState;
    PeerRpc rpc = replica.peers().rpc();
    PeerConnectionTracker connections = replica.peers().connections();
    var broadcaster = new PeerBroadcaster(self, rpc, cluster);

    LocalLessor localLessor = replica.applier().lessor(raft, replica.reads()::whenReady);
    ForwardingLessor.serve(rpc, localLessor);
    var lessor =
        new ForwardingLessor(
            localLessor, rpc, raft, ForwardingLessor.Limits.of(config.requestTimeout()), CLOCK);

    var validator =
        new ReconfigurationValidator(
            self,
            config.get(STRICT_RECONFIG_CHECK)
                ? ReconfigurationChecks.STRICT
                : ReconfigurationChecks.OFF,
            config.get(MAX_LEARNERS),
            cluster,
            connections);
    var versions =
        new ClusterVersionMonitor(
            config.get(ETCD_VERSION), cluster, raft, broadcaster, replica.proposals());

    Runnable freeSpace = config.get(RESERVE_DISK_SPACE) ? store::flushAsync : () -> {};
    var disks =
        new DiskSpaceMonitor(
            storage.directory(),
            store::sizeBytes,
            freeSpace,
            threads.pools().background(),
            nowNanos);
    var undoWindow =
        new UndoWindowTrimmer(
            store,
            config.undoWindow(),
            disks::dataSpace,
            InstantSource.system(),
            threads.pools().background(),
            nowNanos);
    var diskGuard = new DiskSpaceGuard(self, replica.transfers(), host.actions, nowNanos);
    var priorityGuard = new LeaderPriorityGuard(self, replica.transfers(), host.actions);
    var standby =
        new Standby(
            config,
            storage,
            new Standby.Replication(
                replica.proposals(), cluster, replica::isLeader, diskGuard::rejectsGrowth),
            host.hooks.tune(StandbyLimits.DEFAULT),
            CLOCK,
            resources);
    var sources =
        new HealthReporter.Sources(
            host.lifecycle::state,
            store,
            raft,
            cluster,
            replica.disk(),
            disks,
            connections,
            replica.transfers(),
            standby::status,
            undoWindow::report,
            InstantSource.system());
    var health = new HealthReporter(config, sources, metrics.health(), broadcaster);
    var monitor =
        new ClusterMonitor(
            self,
            health,
            (voters, now) -> {
              if (config.get(RESERVE_DISK_SPACE)) {
                diskGuard.onReports(voters, now);
              }
              priorityGuard.onReports(voters, now);
            },
            nowNanos);
    metrics.health().register(diskGuard);
    metrics.register(monitor, disks);

    CheckIntervals intervals =
        CheckIntervals.of(
            config.get(DIVERGENCE_CHECK_INTERVAL),
            config.get(SCRUB_INTERVAL),
            config.get(CORRUPT_CHECK_TIME),
            config.get(FEATURE_GATES).isEnabled("CompactHashCheck")
                ? config.get(COMPACT_HASH_CHECK_TIME)
                : Duration.ZERO);
    var divergence =
        new DivergenceMonitor(
            new DivergenceMonitor.Sources(
                self,
                replica.applier()::stateHashes,
                this::voters,
                broadcaster,
                storage.snapshots().witness(),
                threads.pools().background()),
            new DivergenceMonitor.Options(intervals.comparison(), config.isAutoRepairEnabled()),
            new CorruptAlarm(cluster, replica.proposals()),
            resources::fail,
            nowNanos);
    replica.setSnapshotGate(divergence::whenSnapshotAllowed);
    var promoter =
        new LearnerPromoter(
            replica.raft(),
            cluster,
            connections,
            replica.proposals(),
            host.actions,
            divergence::isDisputed);
    var scrubber =
        new Scrubber(
            storage,
            divergence,
            new CorruptionLatch(
                self,
                this::voters,
                (peer, time) -> connections.isConnectedFor(peer, time) && !divergence.isCopy(peer),
                resources::fail),
            intervals,
            new Scrubber.Sources(
                cluster, () -> disks.dataSpace().isNearlyFull(), CLOCK, InstantSource.system()),
            resources::fail);
    resources.add(scrubber);
    new RepairSource(
            raft, cluster, replica.peers(), replica.snapshots().sender(), scrubber::verifySource)
        .register();
    metrics.register(divergence, scrubber);

    List<LongConsumer> ticks =
        List.of(
            lessor::tick,
            divergence::tick,
            now -> scrubber.tick(),
            versions::tick,
            promoter::tick,
            health::tick,
            disks::tick,
            undoWindow::tick,
            monitor::tick);
    return new ClusterServices(
        broadcaster,
        lessor,
        validator,
        promoter,
        scrubber,
        health,
        monitor,
        diskGuard,
        priorityGuard,
        standby,
        ticks);
  }

  private Set<MemberId> voters() {
    return ClusterState.toConfiguration(replica.clusterState().membership().getMembersList())
        .voters();
  }

  private ListenerSpec.GrpcServices buildClientApi(
      ClusterServices cluster, ReadinessInterceptor readiness) throws IOException {
    RequestSizes sizes = config.requestSizes();
    int maxTxnOps = config.get(MAX_TXN_OPS);
    TokenProvider tokens = AuthService.tokenProvider(config.tokens(), replica.applier().tokens());
    LinearizableReads.Barrier readIndex = readiness.guard(replica.reads()::whenReady);
    ServiceContext context = buildRequestPipeline(tokens, readIndex, cluster.diskGuard());

    var kv = new KvService(context, sizes, maxTxnOps, metrics.readRecorder());
    var watch = WatchService.create(context, watches, config, threads.scheduler());
    var leases =
        new LeaseService(
            context,
            metrics.instrumentLeases(cluster.lessor()),
            kv::sendWithLeaseKeys,
            grantPolicy(),
            config.requestTimeout());
    var members =
        new ClusterService(
            context, cluster.validator(), host.actions, () -> Instant.now().getEpochSecond());
    var maintenance =
        new MaintenanceService(
            context,
            config.get(ETCD_VERSION),
            replica.transfers(),
            threads.hashes(),
            backups,
            metrics.backupRecorder(),
            defragmentation());
    var auth = new AuthService(context, tokens, config.get(BCRYPT_COST));
    var standby = new StandbyService(context, cluster.standby());
    var historySource =
        new HistorySourceMonitor(store, quota.quotaBytes(), threads.pools().background());
    var admin =
        new AdminService(
            new StoreInspector(
                context,
                InstantSource.system(),
                cluster.monitor()::hasClockDrift,
                sizes,
                maxTxnOps),
            new ClientInspector(
                context,
                cluster.broadcaster(),
                host.load,
                host.clients.budget()::connections,
                watch,
                new Random()),
            new Doctor(context, auth, cluster.health(), historySource, InstantSource.system()),
            members,
            standby);

    List<BindableService> services = new ArrayList<>(List.of(kv, watch, leases));
    services.addAll(CoordinationServices.create(context, kv, leases, watches));
    services.addAll(List.of(members, maintenance, auth, admin));
    services.replaceAll(service -> () -> host.hooks.decorate(service.bindService()));
    services.replaceAll(service -> () -> ServerInterceptors.intercept(service, standby, host.load));
    var calls = new ClientServices(context, sizes, readIndex, metrics.calls(), auditLog);

    every(TICK_MILLIS, now -> context.readBudget().tick());
    every(TICK_MILLIS, now -> watch.tick());
    every(TICK_MILLIS, leases::tick);
    every(SLOW_TICK_MILLIS, now -> maintenance.tick());
    every(SLOW_TICK_MILLIS, quota::tick);
    every(SLOW_TICK_MILLIS, now -> historySource.tick());
    every(config.get(ELECTION_TIMEOUT).toMillis(), now -> calls.onElectionTimeout());
    return calls.bind(services, host.tracing, readiness, host.tracers);
  }

  private ServiceContext buildRequestPipeline(
      TokenProvider tokens, LinearizableReads.Barrier readIndex, DiskSpaceGuard diskGuard) {
    MemberId self = replica.self();
    var headers =
        new ResponseHeaders(
            storage.identity().clusterId(), self, () -> replica.raft().status().term());
    var reads = new ReadIndexBarrier(metrics.instrumentReads(readIndex), replica, host.loops);
    var access = new AccessControl(store, tokens, config.get(CLIENT_CERT_AUTH), reads);
    WriteExecutor.Submitter submitter =
        WriteExecutor.pipeline(
            replica.proposals(),
            readIndex,
            access,
            quota,
            self,
            threads.pools().bulkReads(),
            replica::clusterState,
            config.requestTimeout(),
            CLOCK);
    submitter = new KeySizeLimiter(metrics.instrumentWrites(submitter), config.get(MAX_KEY_BYTES));
    if (host.tracing.isPresent()) {
      submitter = host.tracing.get().instrument(submitter);
    }
    var writes =
        new WriteExecutor(
            submitter, quota, headers, host.loops, self, access, diskGuard::rejectsGrowth);
    var readBudget =
        new ReadBudget(ReadBudget.Limits.ofBytes(config.get(READ_MEMORY_BYTES)), CLOCK);
    return new ServiceContext(
        store,
        quota,
        replica,
        replica.raft()::status,
        replica::clusterState,
        headers,
        access,
        writes,
        reads,
        readBudget,
        host.loops,
        threads.pools(),
        CLOCK);
  }

  private long minLeaseTtlSeconds() {
    return (3 * config.get(ELECTION_TIMEOUT).toMillis() + 1999) / 2000;
  }

  private LeaseService.GrantPolicy grantPolicy() {
    long maxLeases = HeapLimits.forCurrentJvm().maxLeases();
    return new LeaseService.GrantPolicy(
        minLeaseTtlSeconds(), new Random(CLOCK.getAsLong()), () -> store.leaseCount() >= maxLeases);
  }

  /// The member keeps serving during a defragmentation, but steers clients to other members if
  /// etcd's `StopGRPCServiceOnDefrag` feature gate is enabled.
  private Runnable defragmentation() {
    Runnable task = metrics.instrumentDefragmentation(store::defragment);
    if (!config.get(FEATURE_GATES).isEnabled("StopGRPCServiceOnDefrag")) {
      return task;
    }
    return () -> {
      host.clients.setServing(false);
      try {
        task.run();
      } finally {
        host.clients.setServing(host.lifecycle.state().isServing());
      }
    };
  }

  private void start(ClusterServices cluster) throws StartupException {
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
      services = buildClientApi(cluster, readiness);
    } catch (IOException e) {
      throw new StartupException(e);
    }
    resources.add(cluster.lessor());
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
    every(TICK_MILLIS, replica::tick);
    cluster.ticks().forEach(tick -> every(TICK_MILLIS, tick));
    attach(services);

    catchUp();
    if (checks.hasInitialCheck()) {
      host.lifecycle.on(new LifecycleEvent.CheckStarted("its data for corruption"));
      checks.checkInitialHash(cluster.scrubber());
    }
    recordFormation();
    startStandby(cluster.standby());
    scheduleMaintenance();
    if (config.identity().discovery() instanceof Discovery.Join) {
      every(TICK_MILLIS, now -> cluster.promoter().promoteSelf(now, cluster.validator()));
    }
    if (isRestart && host.warmUp.isPresent()) {
      host.warmUp
          .get()
          .await(
              storage.tempDirectory(),
              () -> canBeSpared(cluster.health()),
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
                storage.identity().bootEpoch(),
                () -> replica.clusterState().membership().getMembersList(),
                () -> replica.peers().rejections(voters()),
                resources::fail));
    resources.setRemovalFilter(monitor::onRemoved);
  }

  private void attach(ListenerSpec.GrpcServices services) {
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
            () -> progress().rejection()),
        Map.of(
            "/version",
            () -> VersionJson.forClients(config.get(ETCD_VERSION), replica.clusterState()),
            "/debug/vars",
            () -> DebugVars.json(replica.raft().status())),
        () -> usesCertificates && store.auth(AuthState::of).isEnabled());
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
    Set<MemberId> voters = voters();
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

  /// Starts auto-compaction, the archive and the recovery from a full store, if they are
  /// configured.
  private void scheduleMaintenance() {
    scheduleQuotaRecovery();
    config.archive().ifPresent(this::startArchiver);
    compactionPolicy()
        .ifPresent(
            schedule -> {
              AutoCompactor compactor =
                  new AutoCompactor(
                      schedule,
                      store::currentRevision,
                      () -> replica.isLeader() && !replica.clusterState().isStandby(),
                      replica.proposals());
              every(TICK_MILLIS, compactor::tick);
            });
  }

  private void scheduleQuotaRecovery() {

    if (config.get(AUTO_DISARM_NOSPACE)) {
      var disarmer =
          new AlarmDisarmer(
              replica.self(),
              quota.quotaBytes(),
              store,
              replica::clusterState,
              replica.proposals(),
              host.actions);
      every(SLOW_TICK_MILLIS, nowNanos -> disarmer.tick(nowNanos, replica.raft().status().role()));
    }
    if (config.compactsNearQuota()) {
      var compactor =
          new QuotaCompactor(
              replica.self(),
              quota.quotaBytes(),
              store,
              replica::clusterState,
              replica.proposals(),
              host.actions,
              threads.pools().background());
      quota.setWriteListener(compactor::maybeCompact);
      every(SLOW_TICK_MILLIS, nowNanos -> compactor.tick());
    }
  }

  private void startArchiver(Archiver.Config archive) {
    Archiver archiver =
        new Archiver(
            archive.forMember(config.identity().name()),
            new Archiver.Sources(
                store,
                backups,
                replica.clusterState().incarnation(),
                () ->
                    (replica.isLeader() || !archive.isShared())
                        && !replica.clusterState().isCopying(),
                replica::hasLeader,
                replica.reads()::whenReady,
                storage.tempDirectory(),
                threads.pools().backups(),
                InstantSource.system()));
    metrics.register(archiver);
    every(TICK_MILLIS, archiver::tick);
    resources.add(() -> flushIfGraceful(archiver));
  }

  /// The other members may be stopping too, so that no successor archives the last writes.
  private void flushIfGraceful(Archiver archiver) {
    if (!resources.hasFailed() && shutdown == Shutdown.GRACEFUL) {
      archiver.flush().completeOnTimeout(null, ARCHIVE_FLUSH_SECONDS, TimeUnit.SECONDS).join();
    }
  }

  private Optional<CompactionPolicy> compactionPolicy() {
    long nowNanos = CLOCK.getAsLong();
    return switch (config.compaction()) {
      case MemberConfig.AutoCompaction.Off() -> Optional.empty();
      case MemberConfig.AutoCompaction.Periodic(var retention) ->
          Optional.of(new CompactionPolicy.Periodic(retention, nowNanos));
      case MemberConfig.AutoCompaction.Revisions(var revisions) ->
          Optional.of(new CompactionPolicy.RevisionBased(revisions, nowNanos));
    };
  }

  private void every(long periodMillis, LongConsumer task) {
    threads.scheduleAtFixedRate(periodMillis, task);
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
      cluster.lessor().close();
      replica.rejectRequests();
    } else {
      replica
          .transfers()
          .transferBeforeShutdown(
              cluster.priorityGuard()::rank,
              config.get(ELECTION_TIMEOUT),
              config.get(HEARTBEAT_INTERVAL));
    }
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
