package io.kvorum.server;

import static io.kvorum.server.MemberHost.CLOCK;
import static io.kvorum.server.MemberThreads.SLOW_TICK_MILLIS;
import static io.kvorum.server.MemberThreads.TICK_MILLIS;
import static io.kvorum.server.config.Settings.BCRYPT_COST;
import static io.kvorum.server.config.Settings.CLIENT_CERT_AUTH;
import static io.kvorum.server.config.Settings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.FEATURE_GATES;
import static io.kvorum.server.config.Settings.MAX_KEY_BYTES;
import static io.kvorum.server.config.Settings.MAX_TXN_OPS;
import static io.kvorum.server.config.Settings.READ_MEMORY_BYTES;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.server.admin.AdminService;
import io.kvorum.server.admin.clients.ClientInspector;
import io.kvorum.server.admin.doctor.Doctor;
import io.kvorum.server.admin.doctor.HistorySourceMonitor;
import io.kvorum.server.admin.inspect.StoreInspector;
import io.kvorum.server.admission.ReadBudget;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.cluster.ClusterService;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.kv.KvService;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lock.CoordinationServices;
import io.kvorum.server.maintenance.MaintenanceService;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.ClientServices;
import io.kvorum.server.rpc.KeySizeLimiter;
import io.kvorum.server.rpc.ReadIndexBarrier;
import io.kvorum.server.rpc.ReadinessInterceptor;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.ServiceContext;
import io.kvorum.server.rpc.WriteExecutor;
import io.kvorum.server.standby.StandbyService;
import io.kvorum.server.watch.WatchService;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/// Assembles a [Member]'s gRPC services, and the pipeline through which their requests pass.
final class ClientApi {
  private final MemberComponents member;
  private final ClusterServices cluster;
  private final MemberHost host;
  private final MemberConfig config;
  private final ServerMetrics metrics;
  private final MvccStore store;
  private final MemberThreads threads;
  private final Replica replica;
  private final StorageQuota quota;

  ClientApi(MemberComponents member, ClusterServices cluster) {
    this.member = member;
    this.cluster = cluster;
    this.host = member.host();
    this.config = host.config;
    this.metrics = host.metrics;
    this.store = member.storage().store();
    this.threads = member.threads();
    this.replica = member.replica();
    this.quota = member.quota();
  }

  /// Creates the services, and starts their periodic work. Must be called only once.
  ListenerSpec.GrpcServices build(ReadinessInterceptor readiness, Optional<AuditLog> auditLog)
      throws IOException {
    RequestSizes sizes = config.requestSizes();
    int maxTxnOps = config.get(MAX_TXN_OPS);
    TokenProvider tokens = AuthService.tokenProvider(config.tokens(), replica.applier().tokens());
    LinearizableReads.Barrier readIndex = readiness.guard(replica.reads()::whenReady);
    ServiceContext context = buildRequestPipeline(tokens, readIndex);

    var kv = new KvService(context, sizes, maxTxnOps, metrics.readRecorder());
    var watch = WatchService.create(context, member.watches(), config, threads.scheduler());
    var leases =
        new LeaseService(
            context,
            metrics.instrumentLeases(cluster.lessor),
            kv::sendWithLeaseKeys,
            grantPolicy(),
            config.requestTimeout());
    var members =
        new ClusterService(
            context, cluster.validator, host.actions, () -> Instant.now().getEpochSecond());
    var maintenance =
        new MaintenanceService(
            context,
            config.get(ETCD_VERSION),
            replica.transfers(),
            threads.hashes(),
            member.backups(),
            metrics.backupRecorder(),
            defragmentation());
    var auth = new AuthService(context, tokens, config.get(BCRYPT_COST));
    var standby = new StandbyService(context, cluster.standby);
    var historySource =
        new HistorySourceMonitor(store, quota.quotaBytes(), threads.pools().background());
    var admin =
        new AdminService(
            new StoreInspector(
                context, InstantSource.system(), cluster.monitor::hasClockDrift, sizes, maxTxnOps),
            new ClientInspector(
                context,
                cluster.broadcaster,
                host.load,
                host.clients.budget()::connections,
                watch,
                new Random()),
            new Doctor(context, auth, cluster.health, historySource, InstantSource.system()),
            members,
            standby);

    List<BindableService> services = new ArrayList<>(List.of(kv, watch, leases));
    services.addAll(CoordinationServices.create(context, kv, leases, member.watches()));
    services.addAll(List.of(members, maintenance, auth, admin));
    services.replaceAll(service -> () -> host.hooks.decorate(service.bindService()));
    services.replaceAll(service -> () -> ServerInterceptors.intercept(service, standby, host.load));
    var calls = new ClientServices(context, sizes, readIndex, metrics.calls(), auditLog);

    threads.scheduleAtFixedRate(TICK_MILLIS, now -> context.readBudget().tick());
    threads.scheduleAtFixedRate(TICK_MILLIS, now -> watch.tick());
    threads.scheduleAtFixedRate(TICK_MILLIS, leases::tick);
    threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, now -> maintenance.tick());
    threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, quota::tick);
    threads.scheduleAtFixedRate(SLOW_TICK_MILLIS, now -> historySource.tick());
    threads.scheduleAtFixedRate(
        config.get(ELECTION_TIMEOUT).toMillis(), now -> calls.onElectionTimeout());
    return calls.bind(services, host.tracing, readiness, host.tracers);
  }

  private ServiceContext buildRequestPipeline(
      TokenProvider tokens, LinearizableReads.Barrier readIndex) {
    MemberId self = replica.self();
    var headers =
        new ResponseHeaders(
            member.storage().identity().clusterId(), self, () -> replica.raft().status().term());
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
            submitter, quota, headers, host.loops, self, access, cluster.diskGuard::rejectsGrowth);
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
      host.clients.setServing(false);
      try {
        task.run();
      } finally {
        host.clients.setServing(host.lifecycle.state().isServing());
      }
    };
  }
}
