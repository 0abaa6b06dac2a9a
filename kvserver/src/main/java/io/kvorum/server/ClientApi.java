package io.kvorum.server;

import io.grpc.ServerInterceptor;
import io.kvorum.backup.BackupCheck;
import io.kvorum.backup.BackupFiles;
import io.kvorum.backup.DigestRule;
import io.kvorum.backup.ScheduledBackups;
import io.kvorum.backup.StoreBackups;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.auth.Passwords;
import io.kvorum.replica.auth.Tokens;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.maintenance.CompactionSchedule;
import io.kvorum.replica.maintenance.ScheduledCompactions;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.server.admission.ReadBudget;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.auth.SignedTokens;
import io.kvorum.server.cluster.ClusterService;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.TokenKind;
import io.kvorum.server.kv.Compactions;
import io.kvorum.server.kv.KvReads;
import io.kvorum.server.kv.KvService;
import io.kvorum.server.kv.LargeReads;
import io.kvorum.server.kv.LeaseKeyReads;
import io.kvorum.server.kv.PairBuffers;
import io.kvorum.server.kv.RangeStreams;
import io.kvorum.server.lease.FairLessor;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lock.CallerStores;
import io.kvorum.server.lock.ElectionService;
import io.kvorum.server.lock.LockService;
import io.kvorum.server.maintenance.MaintenanceService;
import io.kvorum.server.maintenance.SnapshotDownloads;
import io.kvorum.server.maintenance.StatusReport;
import io.kvorum.server.maintenance.StoreChores;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ListenPoint;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.CallStart;
import io.kvorum.server.rpc.CallTraces;
import io.kvorum.server.rpc.ClientServices;
import io.kvorum.server.rpc.ConfirmedReads;
import io.kvorum.server.rpc.LeaderRequiredStreams;
import io.kvorum.server.rpc.MemberStanding;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.WriteAdmission;
import io.kvorum.server.rpc.WriteAuthorization;
import io.kvorum.server.rpc.Writes;
import io.kvorum.server.watch.ProgressTimers;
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
  private final ClusterSide cluster;
  private final ServerMetrics metrics;
  private final MemberThreads threads;
  private final MvccStore store;
  private final MemberStanding standing;
  private final ResponseHeaders headers;
  private final StorageQuota quota;
  private final ReadBudget budget;
  private final StoreBackups backups;
  private final LeaderRequiredStreams leaderStreams;

  ClientApi(
      MemberConfig config,
      Replica replica,
      ClusterSide cluster,
      ServerMetrics metrics,
      MemberThreads threads) {
    this.config = config;
    this.replica = replica;
    this.cluster = cluster;
    this.metrics = metrics;
    this.threads = threads;
    this.store = replica.files().store();
    this.standing = new Standing(replica);
    this.headers =
        new ResponseHeaders(
            replica.files().identity().clusterId(), replica.self(), () -> status().term());
    this.quota = new StorageQuota(config.storage().quotaBytes().orElse(-1), store::sizeBytes);
    this.budget =
        new ReadBudget(
            ReadBudget.Limits.ofBytes(config.requests().readMemoryBytes()), threads.nanoClock());
    this.backups = new StoreBackups(store, replica.files().temporary());
    this.leaderStreams = new LeaderRequiredStreams(standing::knowsLeader, threads.loops());
  }

  /// Reports whether this member has a leader and whether it is a learner.
  private record Standing(Replica replica) implements MemberStanding {
    @Override
    public boolean knowsLeader() {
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

  MemberStanding standing() {
    return standing;
  }

  StorageQuota quota() {
    return quota;
  }

  /// Creates the gRPC services. The caller registers them with the port.
  ///
  /// @param defragmentation rewrites the store's files
  /// @param traces present if tracing is enabled
  /// @throws StartFailure if the token signing keys are unusable
  ListenPoint.GrpcCalls bind(
      WatchHub watches, Runnable defragmentation, Optional<CallTraces> traces) throws StartFailure {
    MemberConfig.Logins logins = config.requests().logins();
    Optional<SignedTokens> signed = signedTokens(logins.tokens());
    ConfirmedReads reads =
        new ConfirmedReads(
            metrics.requests().aroundReads(replica.reads()::whenReady), standing, threads.loops());
    AccessControl access =
        new AccessControl(
            store,
            signed.<Tokens>map(tokens -> tokens).orElse(replica.applier().tokens()),
            logins.acceptsCertificates(),
            reads);
    Writes.Commands commands = metrics.requests().around(admitted(access));
    List<ServerInterceptor> interceptors = new ArrayList<>();
    if (traces.isPresent()) {
      commands = traces.get().around(commands);
      interceptors.add(traces.get()); // first, so that rejected calls are also traced
    }
    ClientServices services =
        new ClientServices(
            config.requests().sizes(),
            standing,
            leaderStreams,
            new CallStart(access, replica.reads()::whenReady, threads.loops()),
            threads.inflaters(),
            metrics.calls(),
            threads.nanoClock());
    Writes writes = new Writes(commands, quota, headers, threads.loops(), replica.self(), access);
    interceptors.add(services.portGate());
    LargeReads large = new LargeReads(access, threads.reads(), budget, new PairBuffers());
    KvService keys = keys(access, writes, reads, large);
    LeaseService leases = leases(access, writes, large);
    CallerStores stores =
        new CallerStores(List.of(keys, leases), writes, watches, access, threads.loops());
    return new ListenPoint.GrpcCalls(
        services.bind(
            List.of(
                keys,
                watches(access, watches),
                leases,
                new LockService(stores),
                new ElectionService(stores),
                members(writes, reads),
                maintenance(writes, defragmentation),
                new AuthService(
                    writes,
                    reads,
                    headers,
                    access,
                    threads.loops(),
                    new Passwords(threads.passwords(), logins.bcryptCost()),
                    signed))),
        interceptors,
        List.of(ClientServices.resets(), metrics.messageSizes()),
        services::decoding);
  }

  /// Builds the write pipeline for client commands: authorization, then fair admission control.
  private Writes.Commands admitted(AccessControl access) {
    Proposals proposals = replica.proposals();
    return new WriteAuthorization(
        new WriteAdmission(
            proposals::submit,
            access::areShort,
            config.consensus().requestTimeout(),
            threads.nanoClock()),
        access,
        replica.reads()::whenReady,
        (requester, command) ->
            !replica.clusterState().alarms().isEmpty() || proposals.isTooLarge(requester, command));
  }

  private static Optional<SignedTokens> signedTokens(TokenKind kind) throws StartFailure {
    try {
      return kind instanceof TokenKind.Signed signed
          ? Optional.of(SignedTokens.start(signed, () -> Instant.now().getEpochSecond()))
          : Optional.empty();
    } catch (IOException e) {
      throw new StartFailure(e);
    }
  }

  private KvService keys(
      AccessControl access, Writes writes, ConfirmedReads confirmed, LargeReads large) {
    KvReads reads =
        new KvReads(
            confirmed,
            headers,
            large,
            new RangeStreams(
                access,
                threads.reads().bulk(),
                headers,
                threads.loops(),
                budget,
                config.requests().sizes().requestBytes()),
            metrics.reads());
    Compactions compactions =
        new Compactions(
            writes,
            headers,
            threads.loops(),
            () -> store.compactPhysically(store.compactedRevision()));
    return new KvService(config.requests().maxTxnOperations(), writes, reads, compactions);
  }

  private WatchService watches(AccessControl access, WatchHub watches) {
    Random jitter = new Random(threads.nanoClock().getAsLong());
    WatchService service =
        new WatchService(
            watches,
            headers,
            threads.loops(),
            new ProgressTimers(
                threads.clock(), jitter::nextDouble, config.requests().watchProgressInterval()),
            WatchService.Sending.of(config.requests(), threads.nanoClock()),
            access);
    threads.every(TICK_MILLIS, nowNanos -> service.tick());
    return service;
  }

  private LeaseService leases(AccessControl access, Writes writes, LargeReads large) {
    long minTtlSeconds = (3 * config.consensus().electionTimeout().toMillis() + 1999) / 2000;
    long maxLeases = HeapLimits.ofProcess().maxLeases();
    FairLessor lessor =
        new FairLessor(cluster.lessor(), config.consensus().requestTimeout(), threads.nanoClock());
    threads.every(TICK_MILLIS, lessor::tick);
    return new LeaseService(
        writes,
        metrics.requests().around(lessor),
        headers,
        access,
        threads.loops(),
        new LeaseService.LeaseGrants(
            minTtlSeconds,
            new Random(threads.nanoClock().getAsLong()),
            () -> store.leaseCount() >= maxLeases),
        new LeaseService.KeyScans(
            new LeaseKeyReads(access, large), threads.leaseChecks(), threads.reads().bulk()));
  }

  private ClusterService members(Writes writes, ConfirmedReads reads) {
    return new ClusterService(
        this::members,
        cluster.reconfiguration(),
        writes,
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

  private MaintenanceService maintenance(Writes writes, Runnable defragmentation) {
    SnapshotDownloads snapshots =
        new SnapshotDownloads(
            backups, threads.backups(), threads.loops(), threads.nanoClock(), metrics.backups());
    threads.every(SLOW_TICK_MILLIS, nowNanos -> snapshots.tick());
    return new MaintenanceService(
        writes,
        new StatusReport(
            store,
            quota,
            replica.raft()::status,
            standing,
            replica::clusterState,
            config.reportedVersion()),
        new StoreChores(store, cluster.hashes(), snapshots, threads.background(), defragmentation),
        cluster.moves(),
        headers,
        threads.loops());
  }

  /// Starts the services' periodic tasks and any configured auto-compaction and scheduled backups.
  void startTimers() {
    threads.every(
        config.consensus().electionTimeout().toMillis(),
        nowNanos -> leaderStreams.electionTimeoutElapsed());
    threads.every(TICK_MILLIS, nowNanos -> budget.tick());
    config.storage().backups().ifPresent(this::scheduleBackups);
    compactionSchedule()
        .ifPresent(
            schedule -> {
              ScheduledCompactions compactions =
                  new ScheduledCompactions(
                      schedule,
                      store::head,
                      () -> status().role() == RoleKind.LEADER,
                      replica.proposals());
              threads.every(TICK_MILLIS, compactions::tick);
            });
  }

  private void scheduleBackups(MemberConfig.Backups settings) {
    ScheduledBackups schedule =
        new ScheduledBackups(
            settings.interval(),
            new BackupFiles(settings.directory(), config.identity().name(), settings.kept()),
            backups,
            file -> BackupCheck.of(file, DigestRule.DEMANDED),
            threads.backups(),
            InstantSource.system());
    metrics.observe(schedule);
    threads.every(TICK_MILLIS, schedule::tick);
  }

  private Optional<CompactionSchedule> compactionSchedule() {
    long nowNanos = threads.nanoClock().getAsLong();
    return switch (config.storage().compaction()) {
      case MemberConfig.AutoCompaction.Off() -> Optional.empty();
      case MemberConfig.AutoCompaction.Periodic(var retention) ->
          Optional.of(new CompactionSchedule.ByTime(retention, nowNanos));
      case MemberConfig.AutoCompaction.Revisions(var revisions) ->
          Optional.of(new CompactionSchedule.ByRevision(revisions, nowNanos));
    };
  }
}
