package io.kvorum.server.metrics;

import static io.kvorum.server.config.Settings.WARNING_APPLY_DURATION;

import io.grpc.ServerStreamTracer;
import io.kvorum.backup.archive.ArchiveObject;
import io.kvorum.backup.archive.Archiver;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchStats;
import io.kvorum.proto.admin.StandbyStatus;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.raft.snapshot.SnapshotTransferListener;
import io.kvorum.replica.apply.ApplyRecorder;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.data.DiskSpace;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.integrity.DivergenceMonitor;
import io.kvorum.replica.integrity.Scrubber;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.admin.doctor.ClusterMonitor;
import io.kvorum.server.admin.doctor.HealthRecorder;
import io.kvorum.server.admission.ClientBudget;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.FeatureGates;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.rpc.CallRecorder;
import io.kvorum.server.rpc.WriteExecutor;
import io.kvorum.server.standby.Standby;
import io.kvorum.server.tls.Tls;
import io.micrometer.core.instrument.Counter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/// Declares a server's metrics, under etcd's names (spec/operations.md §3). Those that read a
/// member's components exist only until [#detachMember]. Thread-safe.
public final class ServerMetrics {
  private final Meters meters = new Meters();
  private final Meters memberMeters = meters.newScope();
  private final ClientTrafficMetrics clientTraffic = new ClientTrafficMetrics(meters);
  private final HealthRecorder health;
  private final StorageMetrics storage;
  private final ApplyMetrics applyMetrics;
  private final CallMetrics calls;
  private final RequestMetrics requests;
  private final SnapshotMetrics snapshots = new SnapshotMetrics(meters);
  private final LongSupplier nanoClock;
  private final Set<String> clusterVersions = ConcurrentHashMap.newKeySet(); // already exported
  private volatile BooleanSupplier hasLeader = () -> false;
  private volatile BooleanSupplier hasCorruptFile = () -> false;
  private volatile Runnable refresh = () -> {}; // registers new series before a scrape
  private final Counter leaderChanges =
      meters.counter(
          "etcd_server_leader_changes_seen_total", "Total number of leader changes seen.");
  private final Counter delayedHeartbeats =
      meters.counter(
          "etcd_server_heartbeat_send_failures_total",
          "Total number of delayed leader heartbeats.");
  private final Counter healthSuccesses =
      meters.counter("etcd_server_health_success", "Total number of successful health checks.");
  private final Counter healthFailures =
      meters.counter("etcd_server_health_failures", "Total number of failed health checks.");

  public ServerMetrics(
      MemberConfig config,
      Supplier<ServerState> state,
      AutomaticActions actions,
      LongSupplier nanoClock) {
    this.health = new HealthRecorder(actions, nanoClock);
    this.storage = new StorageMetrics(meters, health);
    this.applyMetrics = new ApplyMetrics(meters, config.get(WARNING_APPLY_DURATION));
    this.calls = new CallMetrics(meters, config, health);
    this.requests = new RequestMetrics(meters, nanoClock);
    this.nanoClock = nanoClock;
    health.register(
        () -> new HealthRecorder.Latencies(calls.rangeLatencies(), requests.proposalLatencies()));
    registerState(state);
    for (AutomaticActions.Kind kind : AutomaticActions.Kind.values()) {
      meters.functionCounter(
          "kvorum_automatic_actions_total",
          "Total number of actions that this member took without being asked.",
          () -> actions.count(kind),
          "action",
          kind.label());
    }
    ProcessMetrics.register(meters);
  }

  private void registerState(Supplier<ServerState> state) {
    for (String name : ServerState.names()) {
      meters.gauge(
          "kvorum_server_state",
          "1 for the state that the server is in.",
          () -> state.get().name().equals(name) ? 1 : 0,
          "state",
          name);
    }
    meters.gauge(
        "etcd_server_has_leader",
        "1 if a leader is known.",
        () -> hasLeader.getAsBoolean() ? 1 : 0);
    meters.gauge(
        "kvorum_store_damaged",
        "1 if this member has found damage in its files that has not been repaired yet.",
        () ->
            state.get() instanceof ServerState.Repairing || hasCorruptFile.getAsBoolean() ? 1 : 0);
    meters.gauge(
        "kvorum_repair_limit_reached",
        "1 if the store is damaged, but has been repaired too often to be repaired again.",
        () -> state.get() instanceof ServerState.Repairing repair && repair.isAtLimit() ? 1 : 0);
    meters.gauge(
        "kvorum_quarantine_limit_reached",
        "1 if the data directory is stale, but holds too many quarantined copies to be replaced.",
        () -> state.get() instanceof ServerState.Replacing stale && stale.isAtLimit() ? 1 : 0);
  }

  /// Removes the metrics of the current member, which is being closed.
  public void detachMember() {
    hasLeader = () -> false;
    hasCorruptFile = () -> false;
    refresh = () -> {};
    clusterVersions.clear();
    memberMeters.clear();
  }

  /// Returns the recorder for the Doctor call. These metrics pass it the events that both need.
  public HealthRecorder health() {
    return health;
  }

  /// Returns the tracer factory that counts gRPC message bytes.
  public ServerStreamTracer.Factory trafficTracerFactory() {
    return clientTraffic;
  }

  /// Returns the gRPC call metrics.
  public CallRecorder calls() {
    return calls;
  }

  /// Returns the listener that times WAL writes and fsyncs.
  public LogOptions.DiskListener walListener() {
    return storage;
  }

  /// Returns the metrics for applied commands.
  public ApplyRecorder applyMetrics() {
    return applyMetrics;
  }

  /// Returns a consumer for the number of ranges in each read that bypasses the Raft log.
  public IntConsumer readRecorder() {
    return applyMetrics::recordRead;
  }

  /// Wraps `submitter` to record the latency and failures of proposals.
  public WriteExecutor.Submitter instrumentWrites(WriteExecutor.Submitter submitter) {
    return requests.instrument(submitter);
  }

  /// Wraps `barrier` to count slow and failed read index requests.
  public LinearizableReads.Barrier instrumentReads(LinearizableReads.Barrier barrier) {
    return requests.instrumentReads(barrier);
  }

  /// Wraps `lessor` to count lease renewals.
  public Lessor instrumentLeases(Lessor lessor) {
    return requests.instrument(lessor);
  }

  /// Returns the snapshot transfer metrics.
  public SnapshotTransferListener snapshots() {
    return snapshots;
  }

  /// Creates the peer network metrics for the local member `self`.
  public PeerListener peerMetrics(MemberId self) {
    return new PeerMetrics(memberMeters, self);
  }

  /// Creates the known peers gauge for the local member `self`. The returned consumer must be given
  /// the full set of members whenever membership changes.
  public Consumer<Set<MemberId>> membershipListener(MemberId self) {
    return new KnownPeerMetrics(memberMeters, self)::updateMembers;
  }

  /// Wraps a defragmentation task to time it.
  public Runnable instrumentDefragmentation(Runnable task) {
    return storage.timed(task, nanoClock);
  }

  /// Returns a consumer for the duration of each client backup, in nanoseconds.
  public LongConsumer backupRecorder() {
    return storage::recordBackup;
  }

  public void recordLeaderChange() {
    leaderChanges.increment();
  }

  public void recordDelayedHeartbeat() {
    delayedHeartbeats.increment();
  }

  /// Counts a `/metrics` response with this HTTP status.
  public void recordScrape(int status) {
    meters
        .counter(
            "promhttp_metric_handler_requests_total",
            "Scrapes by HTTP status.",
            "code",
            String.valueOf(status))
        .increment();
  }

  public void recordHealthResult(boolean isHealthy) {
    (isHealthy ? healthSuccesses : healthFailures).increment();
  }

  /// Returns a listener that records each health check of this type by name and outcome.
  public BiConsumer<String, Boolean> checkListener(String type) {
    Map<String, Boolean> lastResults = new ConcurrentHashMap<>();
    return (name, isHealthy) -> {
      if (lastResults.put(name, isHealthy) == null) {
        memberMeters.gauge(
            "etcd_server_healthcheck",
            "Latest result of each health check (1 is healthy).",
            () -> lastResults.getOrDefault(name, false) ? 1 : 0,
            "type",
            type,
            "name",
            name);
      }
      memberMeters
          .counter(
              "etcd_server_healthchecks_total",
              "Total number of runs of each health check.",
              "type",
              type,
              "name",
              name,
              "status",
              isHealthy ? "success" : "error")
          .increment();
    };
  }

  /// The data sources for the gauges.
  ///
  /// @param cluster the alarms and cluster version, as of the last applied batch
  /// @param quotaBytes the storage quota, or a negative value if it is disabled
  /// @param version the etcd version that this member reports
  public record Sources(
      MvccStore store,
      Supplier<RaftStatus> raft,
      WatchStats watches,
      DoubleSupplier pendingProposals,
      BooleanSupplier isLearner,
      Supplier<ClusterState> cluster,
      long quotaBytes,
      String version,
      FeatureGates gates) {}

  /// Registers the gauges, which are evaluated on each scrape.
  public void register(Sources sources) {
    Supplier<RaftStatus> raft = sources.raft();
    hasLeader = () -> raft.get().leader().isPresent();
    memberMeters.gauge(
        "etcd_server_is_leader",
        "1 if this member is the leader.",
        () -> raft.get().role() == RoleKind.LEADER ? 1 : 0);
    memberMeters.gauge(
        "etcd_server_is_learner",
        "1 if this member is a learner.",
        () -> sources.isLearner().getAsBoolean() ? 1 : 0);
    memberMeters.gauge(
        "etcd_server_id", "ID of this member.", () -> 1, "server_id", raft.get().self().toString());
    memberMeters.gauge(
        "etcd_server_version",
        "The version this member reports.",
        () -> 1,
        "server_version",
        sources.version());
    memberMeters.gauge(
        "etcd_server_proposals_committed_total", "Commit index.", () -> raft.get().commitIndex());
    memberMeters.gauge(
        "etcd_server_proposals_applied_total",
        "Applied index.",
        () -> sources.store().appliedIndex());
    memberMeters.gauge(
        "etcd_server_proposals_pending",
        "Current number of pending proposals.",
        sources.pendingProposals());
    memberMeters.gauge(
        "etcd_server_quota_backend_bytes", "Storage quota in bytes.", () -> sources.quotaBytes());
    memberMeters.gauge(
        "etcd_mvcc_db_total_size_in_bytes",
        "Store size in bytes, as counted against the quota.",
        () -> sources.store().sizeBytes());
    memberMeters.gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Store size in use. Always equal to the total size.",
        () -> sources.store().sizeBytes());
    memberMeters.gauge(
        "kvorum_store_file_bytes",
        "On-disk size of the store in bytes.",
        () -> sources.store().fileBytes());
    memberMeters.gauge(
        "kvorum_undo_window_bytes",
        "Size of the compacted history that is kept for undo, which the quota does not count.",
        () -> sources.store().undoWindow().bytes());
    memberMeters.gauge(
        "etcd_debugging_mvcc_current_revision",
        "Current revision of the store.",
        () -> sources.store().currentRevision());
    memberMeters.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Compacted revision.",
        () -> sources.store().compactedRevision());
    memberMeters.gauge(
        "etcd_debugging_auth_revision",
        "Current revision of the auth store.",
        () -> sources.store().auth(AuthState::of).revision());
    memberMeters.gauge(
        "etcd_debugging_mvcc_watch_stream_total",
        "Total number of watch streams.",
        () -> sources.watches().streams());
    memberMeters.gauge(
        "etcd_debugging_mvcc_watcher_total",
        "Total number of watchers.",
        () -> sources.watches().watchers());
    memberMeters.gauge(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Number of unsynced watchers.",
        () -> sources.watches().slowWatchers());
    memberMeters.gauge(
        "etcd_debugging_mvcc_pending_events_total",
        "Number of events pending delivery.",
        () -> sources.watches().pendingEvents());
    memberMeters.functionCounter(
        "etcd_debugging_mvcc_events_total",
        "Events sent to watchers.",
        () -> sources.watches().sentEvents());
    memberMeters.gauge(
        "etcd_debugging_mvcc_keys_total",
        "Total number of keys.",
        () -> sources.store().liveKeyCount());
    memberMeters.gauge(
        "etcd_mvcc_db_open_read_transactions",
        "Number of open read transactions.",
        () -> sources.store().openReadCount());
    sources.gates().states().forEach(this::registerFeatureGate);
    AlarmMetrics alarms =
        new AlarmMetrics(
            memberMeters, raft.get().self(), () -> sources.cluster().get().alarms().all());
    refresh =
        () -> {
          alarms.refresh();
          minorVersion(sources.cluster().get())
              .filter(clusterVersions::add)
              .ifPresent(newVersion -> registerClusterVersion(newVersion, sources.cluster()));
        };
    memberMeters.gauge(
        "kvorum_cluster_feature_level",
        "Cluster feature level, or 0 if not yet set.",
        () -> sources.cluster().get().version().map(ClusterVersion::getFeatureLevel).orElse(0));
    memberMeters.gauge(
        "kvorum_cluster_pending_replacements",
        "Number of learners that have replaced a voting member and await their promotion.",
        () -> ClusterState.replacements(sources.cluster().get().membership()).size());
  }

  /// Registers the metrics for the failure tolerance and for disk space.
  public void register(ClusterMonitor cluster, DiskSpaceMonitor disks) {
    memberMeters.gauge(
        "kvorum_cluster_failure_tolerance",
        "Number of further voting members that can fail. Negative if too few are available.",
        () -> orNaN(cluster.failureTolerance()));
    memberMeters.gauge(
        "kvorum_cluster_voters", "Number of voting members.", () -> orNaN(cluster.voters()));
    memberMeters.gauge(
        "kvorum_disk_rejecting_writes",
        "1 if puts are rejected because too few voting members have disk space.",
        () -> health.rejectsGrowth() ? 1 : 0);
    registerDiskSpace("data", disks::dataSpace);
    registerDiskSpace("log", disks::logSpace);
  }

  private static double orNaN(OptionalInt value) {
    return value.isPresent() ? value.getAsInt() : Double.NaN;
  }

  private void registerDiskSpace(String directory, Supplier<DiskSpace> space) {
    memberMeters.gauge(
        "kvorum_disk_free_bytes",
        "Free space on the file system of a directory.",
        () -> space.get().isKnown() ? space.get().freeBytes() : Double.NaN,
        "directory",
        directory);
    memberMeters.gauge(
        "kvorum_disk_nearly_full",
        "1 if the file system of a directory is nearly full.",
        () -> space.get().isNearlyFull() ? 1 : 0,
        "directory",
        directory);
  }

  /// Registers the metrics for divergence checks and the scrub.
  public void register(DivergenceMonitor divergence, Scrubber scrubber) {
    hasCorruptFile = scrubber::hasFoundCorruption;
    memberMeters.gauge(
        "kvorum_state_confirmed_index",
        "Highest index at which a majority has confirmed this member's state hash.",
        divergence::confirmedIndex);
    memberMeters.gauge(
        "kvorum_scrub_interval_seconds",
        "Scrub interval in seconds, or 0 if the scrub is disabled.",
        () -> scrubber.interval().toMillis() / 1e3);
    memberMeters.gauge(
        "kvorum_scrub_last_success_timestamp_seconds",
        "Unix time of the latest scrub that found no damage, or else of the member's creation.",
        () -> scrubber.lastSuccessMillis() / 1e3);
  }

  /// Registers the metrics for the shared client memory and connection budget.
  public void register(ClientBudget budget) {
    meters.gauge(
        "kvorum_client_memory_bytes",
        "Memory held by client requests, watchers and small responses.",
        budget::usedBytes);
    meters.gauge(
        "kvorum_client_memory_limit_bytes",
        "Memory limit shared by all clients.",
        budget::limitBytes);
    meters.functionCounter(
        "kvorum_client_rejections_total",
        "Allocations rejected because a client exceeded its memory share.",
        budget::rejectionCount);
    meters.functionCounter(
        "kvorum_client_evictions_total",
        "Client connections evicted to free resources for other clients.",
        budget::evictionCount);
  }

  /// Registers the certificate metrics for client or peer TLS.
  public void register(Tls tls) {
    health.register(tls);
    String endpoint = tls.endpointType().toString();
    meters.gauge(
        "kvorum_certificate_expiry_days",
        "Days until the earliest expiry among this member's certificates.",
        tls::daysUntilExpiry,
        "endpoint",
        endpoint);
    meters.gauge(
        "kvorum_certificate_files_unusable",
        "1 if a certificate reload failed and the previous certificates are still in use.",
        () -> tls.hasInvalidFiles() ? 1 : 0,
        "endpoint",
        endpoint);
    meters.functionCounter(
        "kvorum_rejected_connections_total",
        "Connections rejected due to a handshake or certificate error.",
        tls::rejectedConnections,
        "endpoint",
        endpoint);
  }

  /// Registers the metric that even a member without an archive has.
  public void registerArchiveSettings(BooleanSupplier isMismatched) {
    memberMeters.gauge(
        "kvorum_archive_settings_mismatch",
        "1 if the members disagree about the archive's location or recipients.",
        () -> isMismatched.getAsBoolean() ? 1 : 0);
  }

  /// Registers the metrics of the archive. Only its writer knows its contents.
  public void register(Archiver archiver) {
    health.register(archiver);
    memberMeters.gauge(
        "kvorum_archive_failing",
        "1 if the member cannot use the archive, or writes it and has not found it restorable.",
        () ->
            archiver.error().isEmpty()
                    && archiver.status().map(Archiver.Status::isRestorable).orElse(true)
                ? 0
                : 1);
    memberMeters.gauge(
        "kvorum_archive_interval_seconds",
        "Interval between uploads of changes, or 0 if there are none.",
        () -> archiver.config().interval().toMillis() / 1e3);
    memberMeters.gauge(
        "kvorum_archive_age_seconds",
        "Age of the newest write that can be restored.",
        () -> archiver.status().map(it -> it.ageMillis() / 1e3).orElse(Double.NaN));
    memberMeters.functionCounter(
        "kvorum_archive_gaps_total", "Total number of gaps in the archive.", archiver::gaps);
    memberMeters.gauge(
        "kvorum_backup_interval_seconds",
        "Interval between base backups.",
        () -> archiver.config().baseInterval().toMillis() / 1e3);
    memberMeters.gauge(
        "kvorum_backup_last_success_timestamp_seconds",
        "Unix time of the latest base backup, or 0 if there is none.",
        () -> ofLatestBase(archiver, base -> base.timeMillis() / 1e3));
    memberMeters.gauge(
        "kvorum_backup_last_size_bytes",
        "Size of the latest base backup, or 0 if there is none.",
        () -> ofLatestBase(archiver, base -> (double) base.content().bytes()));
    memberMeters.functionCounter(
        "kvorum_backup_failures_total",
        "Total number of failed attempts to write the archive.",
        archiver::failures);
  }

  private static double ofLatestBase(
      Archiver archiver, ToDoubleFunction<ArchiveObject.Base> value) {
    return archiver
        .status()
        .map(it -> it.latestBase().map(value::applyAsDouble).orElse(0.0))
        .orElse(Double.NaN);
  }

  /// Registers the metrics of a standby.
  public void register(Standby standby) {
    for (StandbyStatus.Phase phase : StandbyStatus.Phase.values()) {
      if (phase != StandbyStatus.Phase.NONE && phase != StandbyStatus.Phase.UNRECOGNIZED) {
        memberMeters.gauge(
            "kvorum_standby_phase",
            "1 for the phase that the standby is in.",
            () -> standby.status().getPhase() == phase ? 1 : 0,
            "phase",
            phase.name().toLowerCase(Locale.ROOT));
      }
    }
    memberMeters.gauge(
        "kvorum_standby_lag_seconds",
        "On the leader, the age from which the standby has all of its source's writes; otherwise 0.",
        () -> standby.status().getProgress().getLagMillis() / 1e3);
    memberMeters.gauge(
        "kvorum_standby_lag_revisions",
        "On the leader, the number of revisions that the standby is known to lack; otherwise 0.",
        () -> standby.status().getProgress().getLagRevisions());
    memberMeters.gauge(
        "kvorum_standby_verified_timestamp_seconds",
        "Unix time at which all keys were last found equal to the source's, or 0.",
        () -> standby.status().getVerifiedTimeMillis() / 1e3);
    memberMeters.gauge(
        "kvorum_standby_promotion_blocked",
        "1 on the leader if the state of the source rules out a planned promotion.",
        () -> standby.status().getProgress().getPromotionError().isEmpty() ? 0 : 1);
    memberMeters.gauge(
        "kvorum_standby_source_fenced",
        "1 if the source may be rejecting writes although the standby has not been promoted.",
        () -> {
          StandbyStatus status = standby.status();
          return status.getSourceFenced() && status.getPhase() != StandbyStatus.Phase.PROMOTED
              ? 1
              : 0;
        });
  }

  /// Registers the metrics of the audit log.
  public void register(AuditLog auditLog) {
    memberMeters.functionCounter(
        "kvorum_audit_dropped_records_total",
        "Total number of audit records dropped because the queue was full.",
        auditLog::droppedCount);
  }

  private void registerFeatureGate(String name, boolean isEnabled) {
    memberMeters.gauge(
        "etcd_server_feature_enabled",
        "1 if the feature gate is enabled.",
        () -> isEnabled ? 1 : 0,
        "name",
        name,
        "stage",
        FeatureGates.stage(name));
  }

  /// Adds a series for a cluster version. As in etcd, it drops to 0 but remains after the cluster
  /// is upgraded.
  private void registerClusterVersion(String version, Supplier<ClusterState> cluster) {
    memberMeters.gauge(
        "etcd_cluster_version",
        "1 for the current cluster version.",
        () -> minorVersion(cluster.get()).filter(version::equals).isPresent() ? 1 : 0,
        "cluster_version",
        version);
  }

  private static Optional<String> minorVersion(ClusterState cluster) {
    return cluster
        .version()
        .map(ClusterVersion::getClusterVersion)
        .map(version -> version.substring(0, version.lastIndexOf('.')));
  }

  /// Renders all metrics in the Prometheus text format.
  public String scrape() {
    refresh.run();
    return meters.scrape();
  }
}
