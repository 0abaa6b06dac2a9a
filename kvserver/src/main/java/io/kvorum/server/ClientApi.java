package io.kvorum.server;

import static io.kvorum.server.KvorumServer.CLOCK;
import static io.kvorum.server.config.AuthSettings.BCRYPT_COST;
import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.GeneralSettings.FEATURE_GATES;
import static io.kvorum.server.config.GeneralSettings.MAX_TXN_OPS;
import static io.kvorum.server.config.KvorumSettings.ETCD_VERSION;
import static io.kvorum.server.config.KvorumSettings.MAX_KEY_BYTES;
import static io.kvorum.server.config.KvorumSettings.WRITE_THROTTLE;
import static io.kvorum.server.config.SecuritySettings.CLIENT_CERT_AUTH;
import static io.kvorum.server.member.MemberThreads.SLOW_TICK_MILLIS;
import static io.kvorum.server.member.MemberThreads.TICK_MILLIS;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.kvorum.common.DiskBudget;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.server.admission.SnapshotPins;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.health.metrics.ServerMetrics;
import io.kvorum.server.member.MemberThreads;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.ClientServices;
import io.kvorum.server.pipeline.KeySizeLimiter;
import io.kvorum.server.pipeline.ReadIndexBarrier;
import io.kvorum.server.pipeline.ReadinessInterceptor;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.SpillDirectory;
import io.kvorum.server.pipeline.WriteExecutor;
import io.kvorum.server.service.auth.AuthService;
import io.kvorum.server.service.cluster.ClusterService;
import io.kvorum.server.service.kv.KvService;
import io.kvorum.server.service.kv.StoredLeases;
import io.kvorum.server.service.lease.LeaseService;
import io.kvorum.server.service.lock.CoordinationServices;
import io.kvorum.server.service.maintenance.MaintenanceService;
import io.kvorum.server.service.watch.WatchService;
import io.kvorum.server.transport.net.ListenerSpec;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongSupplier;

/// Assembles a [LocalMember]'s gRPC services, and the pipeline through which their requests pass.
final class ClientApi {
  final ServiceContext context;
  final WatchService watch;
  final AuthService auth;
  private final MemberBackend member;
  private final KvorumServer server;
  private final ReadinessInterceptor readiness;
  private final LinearizableReads.Barrier readIndex;
  private final MemberConfig config;
  private final ServerMetrics metrics;
  private final MvccStore store;
  private final MemberThreads threads;
  private final Replica replica;
  private final StorageQuota quota;

  /// @throws IOException if the keys for auth tokens cannot be read
  ClientApi(KvorumServer server, MemberBackend member, ReadinessInterceptor readiness)
      throws IOException {
    this.member = member;
    this.server = server;
    this.config = server.config;
    this.metrics = server.metrics;
    this.threads = member.threads();
    this.replica = member.replica();
    this.store = replica.storage().store();
    this.quota = member.quota();
    this.readiness = readiness;
    this.readIndex = readiness.guard(replica.reads()::whenReady);
    TokenProvider tokens = AuthService.tokenProvider(config.tokens(), replica.applier().tokens());
    this.context = buildRequestPipeline(tokens);
    this.watch = WatchService.create(context, member.watches(), config, threads.scheduler());
    this.auth = new AuthService(context, tokens, config.get(BCRYPT_COST));
  }

  /// Returns etcd's services and those of the features, and starts their periodic work. Must be
  /// called only once.
  ListenerSpec.GrpcServices bind(List<MemberExtension> extensions, Optional<AuditLog> auditLog) {
    RequestSizes sizes = config.requestSizes();
    var kv = new KvService(context, sizes, config.get(MAX_TXN_OPS), metrics.readRecorder());
    var leases =
        new LeaseService(
            context,
            metrics.requests().instrument(member.lessor()),
            new StoredLeases(context),
            grantPolicy(),
            config.requestTimeout());
    var members =
        new ClusterService(
            context,
            member.reconfigurations(),
            server.actions,
            () -> Instant.now().getEpochSecond());
    var maintenance =
        new MaintenanceService(
            context,
            config.get(ETCD_VERSION),
            replica.transfers(),
            threads.hashes(),
            member.backups(),
            threads.scheduler(),
            metrics.backupRecorder(),
            defragmentation());

    List<BindableService> services = new ArrayList<>(List.of(kv, watch, leases));
    services.addAll(CoordinationServices.create(context, kv, leases, member.watches()));
    services.addAll(List.of(members, members.membership(), maintenance, auth));
    services.addAll(KvorumServer.collect(extensions, MemberExtension::services));
    var interceptors = KvorumServer.collect(extensions, MemberExtension::interceptors);
    services.replaceAll(service -> () -> server.hooks.decorate(service.bindService()));
    services.replaceAll(service -> () -> ServerInterceptors.intercept(service, interceptors));
    var calls = new ClientServices(context, sizes, readIndex, metrics.calls(), auditLog);

    threads.scheduleAtFixedRate(TICK_MILLIS, now -> context.snapshotPins().tick());
    threads.scheduleAtFixedRate(TICK_MILLIS, now -> server.clients.port().ledger().tick());
    threads.scheduleAtFixedRate(TICK_MILLIS, now -> watch.tick());
    threads.scheduleAtFixedRate(TICK_MILLIS, leases::tick);
    threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, quota::tick);
    threads.scheduleAtFixedRate(
        config.get(ELECTION_TIMEOUT).toMillis(), now -> calls.onElectionTimeout());
    return calls.bind(services, server.tracing, readiness, server.tracers);
  }

  private ServiceContext buildRequestPipeline(TokenProvider tokens) {
    MemberId self = replica.self();
    var headers =
        new ResponseHeaders(
            replica.storage().identity().clusterId(),
            self,
            () -> replica.raft().status().term(),
            () -> replica.raft().status().leader().map(MemberId::value).orElse(0L));
    var reads =
        new ReadIndexBarrier(
            metrics.requests().instrumentReads(readIndex), replica, server.clients.loops());
    var access = new AccessControl(store, tokens, config.get(CLIENT_CERT_AUTH), reads);
    LongSupplier delayNanos = () -> applyDelayNanos() + member.watches().dispatchDelayNanos();
    metrics.member().registerDelay(delayNanos);
    WriteExecutor.Submitter submitter =
        WriteExecutor.pipeline(
            replica.proposals(),
            readIndex,
            access,
            quota,
            self,
            threads.pools().bulkReads(),
            member::lacksDiskSpace,
            config.get(WRITE_THROTTLE) ? delayNanos : () -> 0,
            task -> threads.scheduleAtFixedRate(TICK_MILLIS, now -> task.run()),
            config.requestTimeout(),
            CLOCK);
    submitter =
        new KeySizeLimiter(metrics.requests().instrument(submitter), config.get(MAX_KEY_BYTES));
    if (server.tracing.isPresent()) {
      submitter = server.tracing.get().instrument(submitter);
    }
    var writes = new WriteExecutor(submitter, headers, server.clients.loops(), access);
    long pinnedBytes =
        (quota.quotaBytes() > 0 ? quota.quotaBytes() : StorageQuota.DEFAULT_BYTES) / 2;
    return new ServiceContext(
        server.rpcs,
        store,
        quota,
        replica,
        replica.raft()::status,
        replica::clusterState,
        headers,
        access,
        writes,
        reads,
        new SnapshotPins(store::replacedBytes, pinnedBytes),
        new SpillDirectory(
            replica.storage().tempDirectory(),
            Math.max(pinnedBytes, StorageQuota.DEFAULT_BYTES / 2),
            () -> DiskBudget.backgroundReserveBytes(store.sizeBytes())),
        server.clients.loops(),
        threads.pools(),
        CLOCK);
  }

  private long applyDelayNanos() {
    return replica.proposals().backlog().ageNanos(CLOCK.getAsLong());
  }

  private LeaseService.GrantPolicy grantPolicy() {
    long maxLeases = HeapLimits.forCurrentJvm().maxLeases();
    return new LeaseService.GrantPolicy(
        config.minLeaseTtlSeconds(),
        new Random(CLOCK.getAsLong()),
        () -> store.leaseCount() >= maxLeases);
  }

  /// The member keeps serving during a defragmentation, but steers clients to other members if
  /// etcd's `StopGRPCServiceOnDefrag` feature gate is enabled.
  private Runnable defragmentation() {
    Runnable task = metrics.instrumentDefragmentation(store::defragment);
    if (!config.get(FEATURE_GATES).isEnabled("StopGRPCServiceOnDefrag")) {
      return task;
    }
    return () -> {
      server.clients.port().setServing(false);
      try {
        task.run();
      } finally {
        server.clients.port().setServing(server.lifecycle.state().isServing());
      }
    };
  }
}
