package io.kvorum.server;

import io.grpc.ServerInterceptor;
import io.kvorum.backup.BackupDirectory;
import io.kvorum.backup.BackupScheduler;
import io.kvorum.backup.BackupVerifier;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.auth.PasswordHasher;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.maintenance.AutoCompactor;
import io.kvorum.replica.maintenance.CompactionPolicy;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.admission.ReadBudget;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.auth.JwtTokenProvider;
import io.kvorum.server.cluster.ClusterService;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.TokenKind;
import io.kvorum.server.kv.CompactionHandler;
import io.kvorum.server.kv.KvReadHandler;
import io.kvorum.server.kv.KvService;
import io.kvorum.server.kv.LeaseKeyReader;
import io.kvorum.server.kv.RangeStreamFactory;
import io.kvorum.server.kv.ReadBufferPool;
import io.kvorum.server.kv.ReadExecutor;
import io.kvorum.server.lease.FairLessor;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lock.CallerStoreFactory;
import io.kvorum.server.lock.ElectionService;
import io.kvorum.server.lock.LockService;
import io.kvorum.server.maintenance.MaintenanceService;
import io.kvorum.server.maintenance.SnapshotDownloadManager;
import io.kvorum.server.maintenance.StatusReporter;
import io.kvorum.server.maintenance.StoreMaintenance;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.CallStarter;
import io.kvorum.server.rpc.ClientServices;
import io.kvorum.server.rpc.LeaderRequiredStreams;
import io.kvorum.server.rpc.ReadIndexBarrier;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.TracingInterceptor;
import io.kvorum.server.rpc.WriteAdmissionController;
import io.kvorum.server.rpc.WriteAuthorizer;
import io.kvorum.server.rpc.WriteExecutor;
import io.kvorum.server.watch.ProgressNotifyScheduler;
import io.kvorum.server.watch.WatchService;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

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
  private final ServingState memberStatus;
  private final ResponseHeaders headers;
  private final StorageQuota quota;
  private final ReadBudget budget;
  private final OnlineBackupSource backups;
  private final LeaderRequiredStreams leaderStreams;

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
    this.store = replica.files().store();
    this.memberStatus = new ReplicaStatus(replica);
    this.headers =
        new ResponseHeaders(
            replica.files().identity().clusterId(), replica.self(), () -> status().term());
    this.quota = new StorageQuota(config.storage().quotaBytes().orElse(-1), store::sizeBytes);
    this.budget =
        new ReadBudget(
            ReadBudget.Limits.ofBytes(config.requests().readMemoryBytes()), threads.nanoClock());
    this.backups = new OnlineBackupSource(store, replica.files().tempDirectory());
    this.leaderStreams = new LeaderRequiredStreams(memberStatus::hasLeader, threads.loops());
  }

  /// Reports whether this member has a leader and whether it is a learner.
  private record ReplicaStatus(Replica replica) implements ServingState {
    @Override
    public boolean hasLeader() {
      return replica.raft().status().leader().isPresent();
    }

    @Override
    public boolean isLearner() {
      return replica.clusterState().isLearner(replica.self());
    }
  }

  private RaftStatus status() {
    return replica.raft().status();
  }

  ServingState memberStatus() {
    return memberStatus;
  }

  StorageQuota quota() {
    return quota;
  }

  /// Creates the gRPC services. The caller registers them with the port.
  ///
  /// @param defragmentation rewrites the store's files
  /// @param traces present if tracing is enabled
  /// @throws StartupException if the token signing keys are unusable
  ListenerSpec.GrpcServices bind(
      WatchHub watches, Runnable defragmentation, Optional<TracingInterceptor> traces)
      throws StartupException {
    MemberConfig.AuthConfig authOptions = config.requests().auth();
    Optional<JwtTokenProvider> signed = signedTokens(authOptions.tokens());
    ReadIndexBarrier reads =
        new ReadIndexBarrier(
            metrics.requests().instrumentReads(replica.reads()::whenReady),
            memberStatus,
            threads.loops());
    AccessControl access =
        new AccessControl(
            store,
            signed.<TokenProvider>map(tokens -> tokens).orElse(replica.applier().tokens()),
            authOptions.clientCertAuth(),
            reads);
    WriteExecutor.Submitter submitter = metrics.requests().instrument(writePipeline(access));
    List<ServerInterceptor> interceptors = new ArrayList<>();
    if (traces.isPresent()) {
      submitter = traces.get().instrument(submitter);
      interceptors.add(traces.get()); // first, so that rejected calls are also traced
    }
    ClientServices services =
        new ClientServices(
            config.requests().sizes(),
            memberStatus,
            leaderStreams,
            new CallStarter(access, replica.reads()::whenReady, threads.loops()),
            threads.inflaters(),
            metrics.calls(),
            threads.nanoClock());
    WriteExecutor writeExecutor =
        new WriteExecutor(submitter, quota, headers, threads.loops(), replica.self(), access);
    interceptors.add(services.portInterceptor());
    ReadExecutor largeReads =
        new ReadExecutor(access, threads.reads(), budget, new ReadBufferPool());
    KvService keys = kvService(access, writeExecutor, reads, largeReads);
    LeaseService leases = leaseService(access, writeExecutor, largeReads);
    CallerStoreFactory stores =
        new CallerStoreFactory(
            List.of(keys, leases), writeExecutor, watches, access, threads.loops());
    return new ListenerSpec.GrpcServices(
        services.bind(
            List.of(
                keys,
                watchService(access, watches),
                leases,
                new LockService(stores),
                new ElectionService(stores),
                members(writeExecutor, reads),
                maintenanceService(writeExecutor, defragmentation),
                new AuthService(
                    writeExecutor,
                    reads,
                    headers,
                    access,
                    threads.loops(),
                    new PasswordHasher(threads.passwords(), authOptions.bcryptCost()),
                    signed))),
        interceptors,
        List.of(ClientServices.resetTracerFactory(), metrics.messageSizes()),
        services::withDecodingLimits);
  }

  /// Builds the write pipeline for client commands: authorization, then fair admission control.
  private WriteExecutor.Submitter writePipeline(AccessControl access) {
    ProposalTracker proposalTracker = replica.proposals();
    return new WriteAuthorizer(
        new WriteAdmissionController(
            proposalTracker::submit,
            access::canReadInline,
            config.consensus().requestTimeout(),
            threads.nanoClock()),
        access,
        replica.reads()::whenReady,
        (principal, command) ->
            !replica.clusterState().alarms().isEmpty()
                || proposalTracker.isTooLarge(principal, command));
  }

  private static Optional<JwtTokenProvider> signedTokens(TokenKind kind) throws StartupException {
    try {
      return kind instanceof TokenKind.Jwt jwt
          ? Optional.of(JwtTokenProvider.create(jwt, () -> Instant.now().getEpochSecond()))
          : Optional.empty();
    } catch (IOException e) {
      throw new StartupException(e);
    }
  }

  private KvService kvService(
      AccessControl access,
      WriteExecutor writeExecutor,
      ReadIndexBarrier confirmed,
      ReadExecutor largeReads) {
    KvReadHandler reads =
        new KvReadHandler(
            confirmed,
            headers,
            largeReads,
            new RangeStreamFactory(
                access,
                threads.reads().bulk(),
                headers,
                threads.loops(),
                budget,
                config.requests().sizes().requestBytes()),
            metrics.reads());
    CompactionHandler compactionHandler =
        new CompactionHandler(
            writeExecutor,
            headers,
            threads.loops(),
            () -> store.compactPhysically(store.compactedRevision()));
    return new KvService(
        config.requests().maxTxnOperations(), writeExecutor, reads, compactionHandler);
  }

  private WatchService watchService(AccessControl access, WatchHub watches) {
    Random jitter = new Random(threads.nanoClock().getAsLong());
    WatchService service =
        new WatchService(
            watches,
            headers,
            threads.loops(),
            new ProgressNotifyScheduler(
                threads.clock(), jitter::nextDouble, config.requests().watchProgressInterval()),
            WatchService.SendOptions.of(config.requests(), threads.nanoClock()),
            access);
    threads.scheduleEvery(TICK_MILLIS, nowNanos -> service.tick());
    return service;
  }

  private LeaseService leaseService(
      AccessControl access, WriteExecutor writeExecutor, ReadExecutor largeReads) {
    long minTtlSeconds = (3 * config.consensus().electionTimeout().toMillis() + 1999) / 2000;
    long maxLeases = HeapLimits.ofProcess().maxLeases();
    FairLessor lessor =
        new FairLessor(cluster.lessor(), config.consensus().requestTimeout(), threads.nanoClock());
    threads.scheduleEvery(TICK_MILLIS, lessor::tick);
    return new LeaseService(
        writeExecutor,
        metrics.requests().instrument(lessor),
        headers,
        access,
        threads.loops(),
        new LeaseService.GrantPolicy(
            minTtlSeconds,
            new Random(threads.nanoClock().getAsLong()),
            () -> store.leaseCount() >= maxLeases),
        new LeaseService.KeyScans(
            new LeaseKeyReader(access, largeReads), threads.leaseChecks(), threads.reads().bulk()));
  }

  private ClusterService members(WriteExecutor writeExecutor, ReadIndexBarrier reads) {
    return new ClusterService(
        this::members,
        cluster.reconfiguration(),
        writeExecutor,
        reads,
        headers,
        () -> Instant.now().getEpochSecond());
  }

  private List<io.kvorum.proto.etcd.Member> members() {
    return replica.clusterState().membership().getMembersList().stream()
        .map(
            member ->
                io.kvorum.proto.etcd.Member.newBuilder()
                    .setID(member.getId())
                    .setName(member.getName())
                    .addAllPeerURLs(member.getPeerUrlsList())
                    .addAllClientURLs(member.getClientUrlsList())
                    .setIsLearner(member.getLearner())
                    .build())
        .toList();
  }

  private MaintenanceService maintenanceService(
      WriteExecutor writeExecutor, Runnable defragmentation) {
    SnapshotDownloadManager snapshots =
        new SnapshotDownloadManager(
            backups, threads.backups(), threads.loops(), threads.nanoClock(), metrics.backups());
    threads.scheduleEvery(SLOW_TICK_MILLIS, nowNanos -> snapshots.tick());
    return new MaintenanceService(
        writeExecutor,
        new StatusReporter(
            store,
            quota,
            replica.raft()::status,
            memberStatus,
            replica::clusterState,
            config.reportedVersion()),
        new StoreMaintenance(
            store, cluster.hashes(), snapshots, threads.background(), defragmentation),
        cluster.leadershipTransfers(),
        headers,
        threads.loops());
  }

  /// Starts the services' periodic tasks and any configured auto-compaction and scheduled backups.
  void startTimers() {
    threads.scheduleEvery(
        config.consensus().electionTimeout().toMillis(),
        nowNanos -> leaderStreams.onElectionTimeout());
    threads.scheduleEvery(TICK_MILLIS, nowNanos -> budget.tick());
    config.storage().backups().ifPresent(this::scheduleBackups);
    compactionSchedule()
        .ifPresent(
            schedule -> {
              AutoCompactor compactions =
                  new AutoCompactor(
                      schedule,
                      store::currentRevision,
                      () -> status().role() == RoleKind.LEADER,
                      replica.proposals());
              threads.scheduleEvery(TICK_MILLIS, compactions::tick);
            });
  }

  private void scheduleBackups(MemberConfig.Backups settings) {
    BackupScheduler schedule =
        new BackupScheduler(
            settings.interval(),
            new BackupDirectory(
                settings.directory(), config.identity().name(), settings.retainCount()),
            backups,
            file -> BackupVerifier.verify(file, DigestPolicy.REQUIRED),
            threads.backups(),
            InstantSource.system());
    metrics.register(schedule);
    threads.scheduleEvery(TICK_MILLIS, schedule::tick);
  }

  private Optional<CompactionPolicy> compactionSchedule() {
    long nowNanos = threads.nanoClock().getAsLong();
    return switch (config.storage().compaction()) {
      case MemberConfig.AutoCompaction.Off() -> Optional.empty();
      case MemberConfig.AutoCompaction.Periodic(var retention) ->
          Optional.of(new CompactionPolicy.Periodic(retention, nowNanos));
      case MemberConfig.AutoCompaction.Revisions(var revisions) ->
          Optional.of(new CompactionPolicy.ByRevision(revisions, nowNanos));
    };
  }
}
