package io.kvorum.server;

import static io.kvorum.server.config.Settings.AUTO_DISARM_NOSPACE;
import static io.kvorum.server.config.Settings.BCRYPT_COST;
import static io.kvorum.server.config.Settings.CLIENT_CERT_AUTH;
import static io.kvorum.server.config.Settings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.MAX_KEY_BYTES;
import static io.kvorum.server.config.Settings.MAX_TXN_OPS;
import static io.kvorum.server.config.Settings.READ_MEMORY_BYTES;
import static io.kvorum.server.config.Settings.SNAPSHOT_DIR;
import static io.kvorum.server.config.Settings.SNAPSHOT_INTERVAL;
import static io.kvorum.server.config.Settings.SNAPSHOT_KEEP;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.kvorum.backup.BackupDirectory;
import io.kvorum.backup.BackupScheduler;
import io.kvorum.backup.BackupVerifier;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.RoleKind;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.maintenance.AlarmDisarmer;
import io.kvorum.replica.maintenance.AutoCompactor;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.maintenance.CompactionPolicy;
import io.kvorum.replica.maintenance.QuotaCompactor;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.server.admin.AdminService;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.ReadBudget;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.clients.ClientInspector;
import io.kvorum.server.clients.LoadRecorder;
import io.kvorum.server.cluster.ClusterService;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.doctor.Doctor;
import io.kvorum.server.inspect.StoreInspector;
import io.kvorum.server.kv.KvService;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lock.CoordinationServices;
import io.kvorum.server.maintenance.MaintenanceService;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.ClientServices;
import io.kvorum.server.rpc.KeySizeLimiter;
import io.kvorum.server.rpc.ReadIndexBarrier;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.ServiceContext;
import io.kvorum.server.rpc.TracingInterceptor;
import io.kvorum.server.rpc.WriteExecutor;
import io.kvorum.server.watch.WatchService;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Wires a member's components into the client-facing gRPC services.
final class ClientApi {
  private static final long TICK_MILLIS = 100;
  private static final long SLOW_TICK_MILLIS = 1000;

  private final MemberConfig config;
  private final Replica replica;
  private final ClusterServices cluster;
  private final ServerMetrics metrics;
  private final MemberThreads threads;
  private final MvccStore store;
  private final StorageQuota quota;
  private final OnlineBackupSource backups;

  ClientApi(
      MemberConfig config,
      Replica replica,
      ClusterServices cluster,
      ServerMetrics metrics,
      MemberThreads threads) {
    this.config = config;
    this.replica = replica;
    this.cluster = cluster;
    this.metrics = metrics;
    this.threads = threads;
    this.store = replica.storage().store();
    this.quota = new StorageQuota(config.quotaBytes().orElse(-1), store::sizeBytes);
    this.backups = new OnlineBackupSource(store, replica.storage().tempDirectory());
  }

  StorageQuota quota() {
    return quota;
  }

  /// Creates the gRPC services and starts their timers. The caller registers the services with the
  /// port.
  ///
  /// @param connections supplies the port's open connections
  /// @param defragmentation rewrites the store's files
  /// @param tracing present if tracing is enabled
  /// @param auditLog present if the audit log is enabled
  /// @throws StartupException if the token signing keys are unusable
  ListenerSpec.GrpcServices bind(
      WatchHub watches,
      Supplier<List<ConnectionAccount>> connections,
      Runnable defragmentation,
      Optional<TracingInterceptor> tracing,
      Optional<AuditLog> auditLog,
      ServerHooks hooks)
      throws StartupException {
    TokenProvider tokens = tokenProvider();
    ServiceContext context = createContext(tokens, tracing);

    var kv =
        new KvService(
            context, config.requestSizes(), config.get(MAX_TXN_OPS), metrics.readRecorder());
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
            context,
            cluster.reconfigurationValidator(),
            metrics.health().actions(),
            () -> Instant.now().getEpochSecond());
    var maintenance =
        new MaintenanceService(
            context,
            config.get(ETCD_VERSION),
            cluster.leadershipTransferManager(),
            cluster.hasher(),
            backups,
            metrics.backupRecorder(),
            defragmentation);
    var auth = new AuthService(context, tokens, config.get(BCRYPT_COST));
    var load = new LoadRecorder(context.nanoClock());
    var clients =
        new ClientInspector(context, cluster.fanOut(), load, connections, watch, new Random());
    List<BindableService> services = new ArrayList<>(List.of(kv, watch, leases));
    services.addAll(CoordinationServices.create(context, kv, leases, watches));
    services.addAll(List.of(members, maintenance, auth));
    var doctor = new Doctor(context, auth, cluster.healthReporter(), InstantSource.system());
    services.add(
        new AdminService(
            new StoreInspector(
                context,
                InstantSource.system(),
                cluster.monitor()::hasClockDrift,
                config.requestSizes(),
                config.get(MAX_TXN_OPS)),
            clients,
            doctor,
            members));
    services.replaceAll(service -> () -> hooks.decorate(service.bindService()));
    services.replaceAll(service -> () -> ServerInterceptors.intercept(service, load));
    var calls =
        new ClientServices(
            context, config.requestSizes(), replica.reads()::whenReady, metrics.calls(), auditLog);

    threads.scheduleAtFixedRate(TICK_MILLIS, nowNanos -> context.readBudget().tick());
    threads.scheduleAtFixedRate(TICK_MILLIS, nowNanos -> watch.tick());
    threads.scheduleAtFixedRate(TICK_MILLIS, leases::tick);
    threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, nowNanos -> maintenance.tick());
    threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, quota::tick);
    threads.scheduleAtFixedRate(
        config.get(ELECTION_TIMEOUT).toMillis(), nowNanos -> calls.onElectionTimeout());
    return calls.bind(services, tracing, List.of(metrics.trafficTracerFactory(), load));
  }

  private TokenProvider tokenProvider() throws StartupException {
    try {
      return AuthService.tokenProvider(config.tokens(), replica.applier().tokens());
    } catch (IOException e) {
      throw new StartupException(e);
    }
  }

  private ServiceContext createContext(TokenProvider tokens, Optional<TracingInterceptor> tracing) {
    EventLoops loops = threads.loops();
    LongSupplier nanoClock = threads.nanoClock();
    LinearizableReads.Barrier readIndex = replica.reads()::whenReady;
    var headers =
        new ResponseHeaders(
            replica.storage().identity().clusterId(),
            replica.self(),
            () -> replica.raft().status().term());
    var reads = new ReadIndexBarrier(metrics.instrumentReads(readIndex), replica, loops);
    var access = new AccessControl(store, tokens, config.get(CLIENT_CERT_AUTH), reads);
    WriteExecutor.Submitter submitter =
        metrics.instrumentWrites(
            WriteExecutor.pipeline(
                replica.proposals(),
                readIndex,
                access,
                quota,
                replica.self(),
                threads.pools().bulkReads(),
                replica::clusterState,
                config.requestTimeout(),
                nanoClock));
    submitter = new KeySizeLimiter(submitter, config.get(MAX_KEY_BYTES));
    if (tracing.isPresent()) {
      submitter = tracing.get().instrument(submitter);
    }
    var writes =
        new WriteExecutor(
            submitter,
            quota,
            headers,
            loops,
            replica.self(),
            access,
            cluster.monitor()::rejectsGrowth);
    var readBudget =
        new ReadBudget(ReadBudget.Limits.ofBytes(config.get(READ_MEMORY_BYTES)), nanoClock);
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
        loops,
        threads.pools(),
        nanoClock);
  }

  private LeaseService.GrantPolicy grantPolicy() {
    long minTtlSeconds = (3 * config.get(ELECTION_TIMEOUT).toMillis() + 1999) / 2000;
    long maxLeases = HeapLimits.forCurrentJvm().maxLeases();
    return new LeaseService.GrantPolicy(
        minTtlSeconds,
        new Random(threads.nanoClock().getAsLong()),
        () -> store.leaseCount() >= maxLeases);
  }

  /// Starts auto-compaction, scheduled backups and the recovery from a full store, if they are
  /// configured.
  void scheduleMaintenance() {
    scheduleQuotaRecovery();
    config.get(SNAPSHOT_DIR).ifPresent(this::scheduleBackups);
    compactionPolicy()
        .ifPresent(
            schedule -> {
              AutoCompactor compactor =
                  new AutoCompactor(
                      schedule,
                      store::currentRevision,
                      () -> replica.raft().status().role() == RoleKind.LEADER,
                      replica.proposals());
              threads.scheduleAtFixedRate(TICK_MILLIS, compactor::tick);
            });
  }

  private void scheduleQuotaRecovery() {
    AutomaticActions actions = metrics.health().actions();
    if (config.get(AUTO_DISARM_NOSPACE)) {
      var disarmer =
          new AlarmDisarmer(
              replica.self(),
              quota.quotaBytes(),
              store,
              replica::clusterState,
              replica.proposals(),
              actions);
      threads.scheduleAtFixedRate(
          SLOW_TICK_MILLIS, nowNanos -> disarmer.tick(nowNanos, replica.raft().status().role()));
    }
    if (config.compactsNearQuota()) {
      var compactor =
          new QuotaCompactor(
              replica.self(),
              quota.quotaBytes(),
              store,
              replica::clusterState,
              replica.proposals(),
              actions,
              threads.pools().background());
      quota.setWriteListener(compactor::maybeCompact);
      threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, nowNanos -> compactor.tick());
    }
  }

  private void scheduleBackups(Path directory) {
    BackupScheduler schedule =
        new BackupScheduler(
            config.get(SNAPSHOT_INTERVAL),
            new BackupDirectory(directory, config.identity().name(), config.get(SNAPSHOT_KEEP)),
            backups,
            file -> BackupVerifier.verify(file, DigestPolicy.REQUIRED),
            threads.pools().backups(),
            InstantSource.system());
    metrics.register(schedule);
    threads.scheduleAtFixedRate(TICK_MILLIS, schedule::tick);
  }

  private Optional<CompactionPolicy> compactionPolicy() {
    long nowNanos = threads.nanoClock().getAsLong();
    return switch (config.compaction()) {
      case MemberConfig.AutoCompaction.Off() -> Optional.empty();
      case MemberConfig.AutoCompaction.Periodic(var retention) ->
          Optional.of(new CompactionPolicy.Periodic(retention, nowNanos));
      case MemberConfig.AutoCompaction.Revisions(var revisions) ->
          Optional.of(new CompactionPolicy.RevisionBased(revisions, nowNanos));
    };
  }
}
