package io.kvorum.server;

import static io.kvorum.server.KvorumServer.CLOCK;
import static io.kvorum.server.config.ClusteringSettings.MAX_LEARNERS;
import static io.kvorum.server.config.ClusteringSettings.STRICT_RECONFIG_CHECK;
import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.GeneralSettings.FEATURE_GATES;
import static io.kvorum.server.config.KvorumSettings.AUDIT_LOG;
import static io.kvorum.server.config.KvorumSettings.AUTO_DISARM_NOSPACE;
import static io.kvorum.server.config.KvorumSettings.BOOTSTRAP_MARKER;
import static io.kvorum.server.config.KvorumSettings.ETCD_VERSION;
import static io.kvorum.server.config.KvorumSettings.RESERVE_DISK_SPACE;
import static io.kvorum.server.config.KvorumSettings.WARM_UP_TIMEOUT;
import static io.kvorum.server.config.SecuritySettings.CLIENT_CERT_AUTH;
import static io.kvorum.server.member.MemberThreads.SLOW_TICK_MILLIS;
import static io.kvorum.server.member.MemberThreads.TICK_MILLIS;

import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.DirectoryChangedException;
import io.kvorum.common.DirectoryPin;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.peer.StartupPeerServer;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.data.UndoWindowTrimmer;
import io.kvorum.replica.integrity.CorruptAlarm;
import io.kvorum.replica.integrity.CorruptionLatch;
import io.kvorum.replica.integrity.DivergenceMonitor;
import io.kvorum.replica.integrity.Scrubber;
import io.kvorum.replica.lease.ForwardingLessor;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.maintenance.AlarmDisarmer;
import io.kvorum.replica.maintenance.AutoCompactor;
import io.kvorum.replica.maintenance.CompactionPolicy;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.membership.ClusterVersionMonitor;
import io.kvorum.replica.membership.LearnerPromoter;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.membership.ReconfigurationChecks;
import io.kvorum.replica.membership.ReconfigurationValidator;
import io.kvorum.replica.membership.VersionJson;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.feature.ServerExtension;
import io.kvorum.server.health.ClusterMonitor;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.DiskSpaceGuard;
import io.kvorum.server.health.HealthReporter;
import io.kvorum.server.health.LeadershipGuard;
import io.kvorum.server.health.StalledDiskGuard;
import io.kvorum.server.health.StatusProber;
import io.kvorum.server.health.metrics.MemberMetrics;
import io.kvorum.server.http.DebugVars;
import io.kvorum.server.http.MemberProbes;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.member.AttributePublisher;
import io.kvorum.server.member.MemberResources;
import io.kvorum.server.member.MemberThreads;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.member.WarmUp;
import io.kvorum.server.member.WarmUpLoad;
import io.kvorum.server.member.bootstrap.BootstrapGuard;
import io.kvorum.server.member.bootstrap.Bootstrapper;
import io.kvorum.server.member.bootstrap.StartupProgressLogger;
import io.kvorum.server.pipeline.ReadinessInterceptor;
import io.kvorum.server.recovery.Supervisor;
import io.kvorum.server.recovery.repair.RepairSource;
import io.kvorum.server.recovery.replacement.AutoReplace;
import io.kvorum.server.transport.net.ListenerSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A running cluster member. It is assembled in this order:
///
/// ```
/// constructor   files, threads, the Replica, and the services for leases, health and integrity
/// start         the ClientApi and the features; then replay, connect, catch up, check, warm up
/// ```
///
/// Components are closed in reverse order, including when startup fails partway. An application can
/// embed several members. They share only JVM-wide resources: memory, logging and native libraries.
final class LocalMember implements MemberBackend, AutoCloseable, Supervisor.Supervised {
  private final KvorumServer server;
  private final MemberConfig config;
  private final MemberResources resources;
  private final MemberStorage storage;

  /// Serves the peer port until the log has been replayed.
  private final AtomicReference<@Nullable StartupPeerServer> statusServer = new AtomicReference<>();

  private final MemberThreads threads;
  private final WatchHub watches;
  private final Replica replica;
  private final StorageQuota quota;
  private final OnlineBackupSource backups;
  private final ForwardingLessor lessor;
  private final ReconfigurationValidator validator;
  private final DiskSpaceGuard diskGuard;
  private final StalledDiskGuard stallGuard;
  private final ClusterMonitor monitor;
  private final MemberFeatures features = new MemberFeatures();
  private final MemberMetrics metrics;
  private final MvccStore store;
  private final Optional<AuditLog> auditLog;
  private final LeadershipGuard leadership;
  private final LearnerPromoter promoter;
  private final Scrubber scrubber;
  private final StartupChecks checks;

  /// The periodic work that begins once the member has connected to its peers.
  private final List<LongConsumer> ticks = new ArrayList<>();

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
  static LocalMember start(
      KvorumServer server, MemberResources resources, Consumer<DirectoryPin> onOpened)
      throws StartupException {
    try {
      LocalMember member = new LocalMember(server, resources, onOpened);
      member.start();
      return member;
    } catch (Throwable failure) {
      try (resources) {
        throw failure;
      }
    }
  }

  private LocalMember(
      KvorumServer server, MemberResources resources, Consumer<DirectoryPin> onOpened)
      throws StartupException {
    this.server = server;
    this.config = server.config;
    this.metrics = server.metrics.member();
    this.resources = resources;
    resources.add(metrics::detach);
    resources.add(this::closeStatusServer);
    this.storage = resources.add(openStorage());
    onOpened.accept(storage.directory().pin());
    this.store = storage.store();
    resources.add(this::skipFlushIfFailed);
    store.addFailureListener(resources::fail);
    this.auditLog = openAuditLog(); // outlives the threads that append to it
    this.threads = new MemberThreads(resources, CLOCK);
    this.watches =
        resources.add(
            new WatchHub(
                store,
                server.hooks.tune(HeapLimits.forCurrentJvm().watchLimits()),
                threads.pools().background(),
                CLOCK));
    this.replica = new Replica(server, storage, watches, CLOCK, resources);
    this.quota = new StorageQuota(config.quotaBytes().orElse(-1), store::sizeBytes);
    this.checks = new StartupChecks(config, replica);
    this.backups = new OnlineBackupSource(store, storage.tempDirectory());
    this.lessor = newLessor();

    long nowNanos = CLOCK.getAsLong();
    Runnable freeSpace = config.get(RESERVE_DISK_SPACE) ? store::flushAsync : () -> {};
    var disks =
        new DiskSpaceMonitor(
            storage.directory(),
            store::sizeBytes,
            freeSpace,
            threads.pools().background(),
            nowNanos);
    this.diskGuard = new DiskSpaceGuard(server.actions);
    this.stallGuard = new StalledDiskGuard(replica.self());
    this.leadership =
        new LeadershipGuard(config, replica.self(), replica.transfers(), server.actions, nowNanos);
    this.monitor = newClusterMonitor(disks, nowNanos);
    this.validator = newValidator();

    DivergenceMonitor divergence = newDivergenceMonitor(nowNanos);
    replica.setSnapshotGate(divergence::whenSnapshotAllowed);
    this.promoter = newPromoter(divergence);
    this.scrubber = resources.add(newScrubber(divergence, disks));
    metrics.register(divergence, scrubber);
    ticks.addAll(List.of(lessor::tick, divergence::tick, now -> scrubber.tick(), promoter::tick));
  }

  private MemberStorage openStorage() throws StartupException {
    StartupProgressLogger wait =
        StartupProgressLogger.begin("the data directory to be opened or bootstrapped");
    try (wait) {
      LogOptions options = server.logOptions().withListener(server.metrics.walListener());
      for (ServerExtension extension : server.extensions) {
        extension.prepareDirectory(config, server.peers, server.lifecycle, options);
      }
      StoreOptions storeOptions =
          server.hooks.tune(config.storeOptions()).withGatedFlushes(server.isStandalone);
      DataDirectory directory =
          server.autoReplace.isPresent()
              ? server.autoReplace.get().open(options)
              : Bootstrapper.openDirectory(
                  config,
                  options,
                  server.lifecycle,
                  () ->
                      Bootstrapper.bootstrap(
                          config, server.bootstrapGuard, server.peers, server.lifecycle));
      reportLoading("opening its store, and reading its log");
      // The other initial members go on without waiting for this one to create its store.
      boolean isEmpty =
          directory
              .bootstrap()
              .filter(it -> it.kind() == BootstrapInfo.Kind.NEW_CLUSTER)
              .isPresent();
      server
          .peers
          .tryServeStatus(path -> isEmpty ? PeerReports.respondAsEmpty(path) : Optional.empty())
          .ifPresent(statusServer::set);
      return Bootstrapper.openStorage(config, directory, storeOptions, options);
    } catch (DataDirectoryException e) {
      throw new StartupException(e);
    }
  }

  private void reportLoading(String activity) {
    server.lifecycle.on(
        new LifecycleEvent.StepStarted(ServerState.Checking.OWN_DATA + ": it is " + activity));
  }

  private void closeStatusServer() {
    Optional.ofNullable(statusServer.getAndSet(null)).ifPresent(StartupPeerServer::close);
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

  private ForwardingLessor newLessor() {
    Supplier<RaftStatus> raft = replica.raft()::status;
    PeerRpc rpc = replica.peers().rpc();
    LocalLessor localLessor = replica.applier().lessor(raft, replica.reads()::whenLeasesKnown);
    ForwardingLessor.serve(rpc, localLessor);
    return new ForwardingLessor(
        localLessor,
        rpc,
        replica.reads()::whenReady,
        raft,
        ForwardingLessor.Limits.of(config.requestTimeout()),
        CLOCK);
  }

  private ReconfigurationValidator newValidator() {
    return new ReconfigurationValidator(
        replica.self(),
        config.get(STRICT_RECONFIG_CHECK)
            ? ReconfigurationChecks.STRICT
            : ReconfigurationChecks.OFF,
        config.get(MAX_LEARNERS),
        replica::clusterState,
        replica.peers().connections(),
        monitor::isBehind);
  }

  private ClusterMonitor newClusterMonitor(DiskSpaceMonitor disks, long nowNanos) {
    var trimmer =
        new UndoWindowTrimmer(
            store,
            config.undoWindow(features::reservedDiskBytes),
            disks::dataSpace,
            InstantSource.system(),
            threads.pools().background(),
            nowNanos);
    var sources =
        new HealthReporter.Sources(
            server.lifecycle::state,
            store,
            replica.raft()::status,
            replica::clusterState,
            replica.disk(),
            disks,
            replica.peers().connections(),
            replica.transfers(),
            replica.snapshots()::incoming,
            diskGuard::rejectsGrowth,
            report -> {
              report.getHistoryBuilder().setUndoWindow(trimmer.report());
              report.addAllRejections(replica.peers().rejections());
              report.addAllProtocolMismatches(replica.peers().protocolMismatches());
              features.addHealth(report);
            },
            InstantSource.system());
    var reporter =
        new HealthReporter(
            config,
            sources,
            server.metrics.health(),
            replica.broadcaster(),
            new StatusProber(config.tls().peers(), threads.pools().background()));
    var cluster = new ClusterMonitor(reporter, nowNanos);
    if (config.get(RESERVE_DISK_SPACE)) {
      cluster.addListener((reports, now) -> diskGuard.onReports(reports));
    }
    cluster.addListener((reports, now) -> stallGuard.onReports(reports));
    cluster.addListener(leadership::onReports);
    cluster.addListener((reports, now) -> retainLog(reports, disks));
    metrics.register(cluster, disks, diskGuard);
    ticks.addAll(List.of(reporter::tick, disks::tick, trimmer::tick, cluster::tick));
    return cluster;
  }

  private void retainLog(ClusterReport reports, DiskSpaceMonitor disks) {
    replica
        .snapshots()
        .onReports(
            reports.members().stream().map(it -> new MemberId(it.member().getId())).toList(),
            reports.appliedIndexes(),
            disks,
            threads.pools().background());
  }

  private LearnerPromoter newPromoter(DivergenceMonitor divergence) {
    return new LearnerPromoter(
        replica.raft(),
        replica::clusterState,
        replica.peers().connections(),
        replica.proposals(),
        server.actions,
        divergence::isDisputed);
  }

  private DivergenceMonitor newDivergenceMonitor(long nowNanos) {
    return new DivergenceMonitor(
        new DivergenceMonitor.Sources(
            replica.self(),
            replica.applier()::stateHashes,
            replica::voters,
            replica.broadcaster(),
            storage.snapshots().confirmation(),
            threads.pools().background()),
        new DivergenceMonitor.Options(
            config.checkIntervals().comparison(), config.isAutoRepairEnabled()),
        new CorruptAlarm(replica::clusterState, replica.proposals()),
        resources::fail,
        nowNanos);
  }

  private Scrubber newScrubber(DivergenceMonitor divergence, DiskSpaceMonitor disks) {
    return new Scrubber(
        storage,
        divergence,
        new CorruptionLatch(
            replica.self(),
            replica::voters,
            (peer, time) ->
                replica.peers().connections().isConnectedFor(peer, time)
                    && !divergence.isCopy(peer),
            resources::fail),
        config.checkIntervals(),
        new Scrubber.Sources(
            replica::clusterState,
            () -> disks.dataSpace().isNearlyFull(),
            CLOCK,
            InstantSource.system()),
        resources::fail);
  }

  private void start() throws StartupException {
    threads.pools().background().execute(this::watchDirectories);
    checks.checkNotAlreadyRunning();
    resources.add(threads::stopScheduler);
    ReadinessInterceptor readiness;
    ClientApi api;
    try {
      readiness = newReadinessInterceptor();
      replica.start();
      api = new ClientApi(server, this, readiness);
    } catch (IOException e) {
      throw new StartupException(e);
    }
    resources.add(lessor);
    resources.add(features::stopBackgroundWork);
    resources.add(this::stopExtensions);
    features.attach(server, this, api, resources::fail);
    List<MemberExtension> extensions = features.extensions();
    ListenerSpec.GrpcServices services = api.bind(extensions, auditLog);
    resources.add(this::releaseClients);
    resources.add(this::beginShutdown);

    replayLog();
    connectToPeers();
    attach(services);
    catchUp();
    if (checks.hasInitialCheck()) {
      server.lifecycle.on(new LifecycleEvent.CheckStarted("its data for corruption"));
      checks.checkInitialHash(scrubber);
    }
    createBootstrapMarker();
    for (MemberExtension extension : extensions) {
      extension.prepare();
    }
    extensions.forEach(MemberExtension::start);
    scheduleMaintenance();
    warmUpAndServe();
  }

  private void warmUpAndServe() throws StartupException {
    WarmUpLoad load = server.warmUpLoad.getAndSet(null);
    if (load == null || config.get(WARM_UP_TIMEOUT).isZero() || server.clients.isNeeded()) {
      server.clients.onReady();
      return;
    }
    Path directory = storage.tempDirectory().resolve("warm-up");
    try {
      WarmUp.runThenServe(
          new WarmUp.Sources(
              server.lifecycle,
              server.clients,
              monitor.reporter(),
              replica::isLeader,
              replica.transfers(),
              CLOCK),
          () -> load.start(config, store.auth(AuthState::of).isEnabled(), directory),
          config.get(WARM_UP_TIMEOUT));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while warming up", e);
    }
    resources.checkNotFailed();
  }

  private ReadinessInterceptor newReadinessInterceptor() throws IOException {
    long authIndex = storage.currentAuthIndex();
    RecoveredLog log = storage.openedLog().recoveredLog();
    long lastIndex = log.isClosedCleanly() ? log.lastIndex() : Long.MAX_VALUE;
    return new ReadinessInterceptor(
        server.rpcs,
        server.lifecycle::state,
        () -> store.appliedIndex() >= authIndex && replica.hasEverCaughtUp(),
        () -> store.appliedIndex() >= lastIndex && !checks.hasInitialCheck(),
        stallGuard::divertsClients);
  }

  /// Waits until this member has applied every entry known to be committed. It must not connect to
  /// peers until then, because its incarnation and its history decide which of them it accepts.
  private void replayLog() throws StartupException {
    long commitIndex = storage.openedLog().recoveredLog().hardState().commitIndex();
    StartupProgressLogger replay = StartupProgressLogger.begin("the log to be replayed");
    try (replay) {
      replica.awaitApplied(
          commitIndex,
          applied ->
              reportLoading(
                  "replaying its log, and has applied Raft index %d of %d"
                      .formatted(applied, commitIndex)));
    }
  }

  private void connectToPeers() throws StartupException {
    Supplier<RaftStatus> raft = replica.raft()::status;
    Supplier<ClusterState> cluster = replica::clusterState;
    var versions =
        new ClusterVersionMonitor(
            config.get(ETCD_VERSION), cluster, raft, replica.broadcaster(), replica.proposals());
    new RepairSource(
            raft,
            cluster,
            replica.peers(),
            replica.snapshots().sender(),
            scrubber::verifySource,
            replica.disk()::checkLiveness)
        .register();
    server.autoReplace.ifPresent(this::watchForStaleness);
    closeStatusServer();
    replica.open();
    threads.scheduleAtFixedRate(TICK_MILLIS, replica::tick);
    threads.scheduleAtFixedRate(TICK_MILLIS, versions::tick);
    ticks.forEach(tick -> threads.scheduleAtFixedRate(TICK_MILLIS, tick));
  }

  /// Schedules the work that needs a member that has caught up.
  private void scheduleMaintenance() {
    if (config.get(AUTO_DISARM_NOSPACE)) {
      var disarmer =
          new AlarmDisarmer(
              replica.self(),
              quota.quotaBytes(),
              store,
              replica::clusterState,
              replica.proposals(),
              server.actions);
      threads.scheduleAtFixedRate(
          SLOW_TICK_MILLIS, now -> disarmer.tick(now, replica.raft().status().role()));
    }
    Optional<CompactionPolicy> compaction = config.compactionPolicy(CLOCK.getAsLong());
    if (compaction.isPresent()) {
      var compactor =
          new AutoCompactor(
              compaction.get(),
              store::currentRevision,
              () -> replica.isLeader() && !replica.clusterState().isStandby(),
              replica.proposals());
      threads.scheduleAtFixedRate(TICK_MILLIS, compactor::tick);
    }
    if (config.identity().discovery() instanceof Discovery.Join) {
      threads.scheduleAtFixedRate(TICK_MILLIS, now -> promoter.promoteSelf(now, validator));
    }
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

  private void createBootstrapMarker() throws StartupException {
    Optional<Path> file = config.get(BOOTSTRAP_MARKER);
    try {
      if (file.isPresent()) {
        BootstrapGuard.createMarker(file.get());
      }
    } catch (IOException e) {
      throw new StartupException("cannot write the bootstrap marker", e);
    }
  }

  private void watchForStaleness(AutoReplace replacement) {
    var monitor =
        resources.add(
            replacement.watch(
                storage.directory().identity(),
                storage.knownPeers().boot(),
                () -> replica.clusterState().membership().getMembersList(),
                () -> replica.peers().rejections(replica.voters()),
                resources::fail));
    resources.setRemovalFilter(monitor::onRemoved);
  }

  private void attach(ListenerSpec.GrpcServices services) {
    metrics.register(
        new MemberMetrics.Sources(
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
    server.clients.attach(
        services,
        new MemberProbes(
            store,
            replica,
            () -> replica.clusterState().alarms(),
            replica.reads(),
            replica.disk(),
            this::unavailability),
        Map.of(
            "/version",
            () -> VersionJson.forClients(config.get(ETCD_VERSION), replica.clusterState()),
            "/debug/vars",
            () -> DebugVars.json(replica.raft().status())),
        () -> usesCertificates && store.auth(AuthState::of).isEnabled());
  }

  private Optional<String> unavailability() {
    return features
        .unavailability()
        .or(() ->
            replica
                .progress(CLOCK.getAsLong())
                .lastingOutage()
                .map(state -> "the member is " + state.description()));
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
    CompletableFuture<Void> published =
        resources.propagateFailureTo(publisher.publish(server.comparedSettings));
    StartupProgressLogger wait =
        StartupProgressLogger.begin("a leader, and for this member to catch up with it");
    try (wait) {
      do {
        server.lifecycle.on(replica.progress(CLOCK.getAsLong()));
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

  @Override
  public Replica replica() {
    return replica;
  }

  @Override
  public WatchHub watches() {
    return watches;
  }

  @Override
  public ForwardingLessor lessor() {
    return lessor;
  }

  @Override
  public ReconfigurationValidator reconfigurations() {
    return validator;
  }

  @Override
  public OnlineBackupSource backups() {
    return backups;
  }

  @Override
  public StorageQuota quota() {
    return quota;
  }

  @Override
  public boolean lacksDiskSpace() {
    return diskGuard.rejectsGrowth();
  }

  @Override
  public ClusterMonitor health() {
    return monitor;
  }

  @Override
  public MemberThreads threads() {
    return threads;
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

  @Override
  public void crash() {
    if (isClosing.compareAndSet(false, true)) {
      shutdown = Shutdown.CRASH;
      // This comes first, so that no client sees the errors that the next steps cause.
      server.clients.detach();
      replica.halt();
      resources.close();
    }
  }

  /// The first step of shutdown: transfers leadership to another member. A failed or crashing
  /// member is no longer the leader, so it only fails its pending requests.
  private void beginShutdown() {
    if (resources.hasFailed() || shutdown == Shutdown.CRASH) {
      lessor.close();
      replica.rejectRequests();
    } else {
      replica.transfers().transferBeforeShutdown(leadership::rank, config.get(ELECTION_TIMEOUT));
    }
  }

  private void stopExtensions() {
    features.stop();
    if (shutdown == Shutdown.GRACEFUL && !resources.hasFailed()) {
      features.flush();
    }
  }

  private void releaseClients() {
    if (shutdown == Shutdown.GRACEFUL) {
      server.clients.port().close(); // drains the calls in flight
    }
    server.clients.detach();
  }

  private void skipFlushIfFailed() {
    if (resources.hasFailed() || shutdown == Shutdown.CRASH) {
      store.closeWithoutFlush();
    }
  }
}
