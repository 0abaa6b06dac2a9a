package io.kvorum.server.metrics;

import io.grpc.ServerStreamTracer;
import io.kvorum.backup.BackupFiles;
import io.kvorum.backup.ScheduledBackups;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchCounts;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.snapshot.SnapshotMeter;
import io.kvorum.replica.apply.ApplyMeter;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.admission.ClientBudget;
import io.kvorum.server.config.FeatureGates;
import io.kvorum.server.config.MemberConfig.Observation;
import io.kvorum.server.rpc.CallMeters;
import io.kvorum.server.tls.Tls;
import io.micrometer.core.instrument.Counter;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Every meter of a member with its help text, under etcd's names (spec/operations.md §3). Safe for
/// any thread.
public final class ServerMetrics {
  private final Meters meters = new Meters();
  private final ClientBytes clientBytes = new ClientBytes(meters);
  private final StorageMetrics storage = new StorageMetrics(meters);
  private final ApplyMetrics applied;
  private final CallMetrics calls;
  private final RequestMetrics requests;
  private final SnapshotMetrics snapshots = new SnapshotMetrics(meters);
  private final LongSupplier nanoClock;
  private final Set<String> clusterVersions = ConcurrentHashMap.newKeySet(); // those with a row
  private volatile Runnable refresh = () -> {}; // adds rows that are new since the last scrape
  private final Counter leaderChanges =
      meters.counter(
          "etcd_server_leader_changes_seen_total", "Leader changes this member has seen.");
  private final Counter lateHeartbeats =
      meters.counter(
          "etcd_server_heartbeat_send_failures_total",
          "Heartbeats that this member sent too late while it was the leader.");
  private final Counter healthy =
      meters.counter("etcd_server_health_success", "Health requests answered as healthy.");
  private final Counter unhealthy =
      meters.counter("etcd_server_health_failures", "Health requests answered as unhealthy.");

  public ServerMetrics(Observation observation, LongSupplier nanoClock) {
    this.applied = new ApplyMetrics(meters, observation.slowApply());
    this.calls = new CallMetrics(meters, observation);
    this.requests = new RequestMetrics(meters, nanoClock);
    this.nanoClock = nanoClock;
  }

  /// Counts the bytes of gRPC messages.
  public ServerStreamTracer.Factory messageSizes() {
    return clientBytes;
  }

  /// Counts and times gRPC calls.
  public CallMeters calls() {
    return calls;
  }

  /// Times writes and syncs of the log.
  public LogOptions.DiskListener logDisk() {
    return storage;
  }

  /// Counts and times applied commands.
  public ApplyMeter applied() {
    return applied;
  }

  /// Receives how many ranges a read looks up, for each read that does not go through the log.
  public IntConsumer reads() {
    return applied::read;
  }

  /// Times and counts requests from the services to the log, the reads and the leases.
  public RequestMetrics requests() {
    return requests;
  }

  /// Counts and times snapshots that are sent and received.
  public SnapshotMeter snapshots() {
    return snapshots;
  }

  /// Counts the traffic between the member `self` and the others.
  public PeerMetrics peersOf(MemberId self) {
    return new PeerMetrics(meters, self);
  }

  /// Wraps the task that rewrites the store's files, to time it.
  public Runnable timedDefragmentation(Runnable rewriting) {
    return storage.timed(rewriting, nanoClock);
  }

  /// Receives how many nanoseconds each backup for a client has taken.
  public LongConsumer backups() {
    return storage::backupTook;
  }

  public void leaderChanged() {
    leaderChanges.increment();
  }

  public void heartbeatDelayed() {
    lateHeartbeats.increment();
  }

  /// Counts an answer of `/metrics` with this HTTP status.
  public void scraped(int status) {
    meters
        .counter(
            "promhttp_metric_handler_requests_total",
            "Scrapes by HTTP status.",
            "code",
            String.valueOf(status))
        .increment();
  }

  public void healthAnswered(boolean isHealthy) {
    (isHealthy ? healthy : unhealthy).increment();
  }

  /// Returns a listener that records each health check of this type by name and outcome.
  public BiConsumer<String, Boolean> checksOf(String type) {
    Map<String, Boolean> last = new ConcurrentHashMap<>();
    return (name, isHealthy) -> {
      if (last.put(name, isHealthy) == null) {
        meters.gauge(
            "etcd_server_healthcheck",
            "Outcome of the last run of a check, 1 is healthy.",
            () -> last.getOrDefault(name, false) ? 1 : 0,
            "type",
            type,
            "name",
            name);
      }
      meters
          .counter(
              "etcd_server_healthchecks_total",
              "Runs of a check.",
              "type",
              type,
              "name",
              name,
              "status",
              isHealthy ? "success" : "error")
          .increment();
    };
  }

  /// The sources from which the gauges read their values.
  ///
  /// @param cluster the alarms and the version, as of the last applied batch
  /// @param quotaBytes the quota of the store; negative if there is none
  /// @param version the version of etcd that this member reports
  public record Sources(
      MvccStore store,
      Supplier<RaftStatus> raft,
      WatchCounts watches,
      DoubleSupplier pendingProposals,
      BooleanSupplier isLearner,
      Supplier<ClusterState> cluster,
      long quotaBytes,
      String version,
      FeatureGates gates) {}

  /// Registers the gauges. They read their values when the metrics are requested.
  public void observe(Sources from) {
    Supplier<RaftStatus> raft = from.raft();
    meters.gauge(
        "etcd_server_has_leader",
        "1 if a leader is known.",
        () -> raft.get().leader().isPresent() ? 1 : 0);
    meters.gauge(
        "etcd_server_is_leader",
        "1 if this member leads.",
        () -> raft.get().role() == RoleKind.LEADER ? 1 : 0);
    meters.gauge(
        "etcd_server_is_learner",
        "1 if this member is a learner.",
        () -> from.isLearner().getAsBoolean() ? 1 : 0);
    meters.gauge(
        "etcd_server_id", "This member's id.", () -> 1, "server_id", raft.get().self().toString());
    meters.gauge(
        "etcd_server_version",
        "The version this member reports.",
        () -> 1,
        "server_version",
        from.version());
    meters.gauge(
        "etcd_server_proposals_committed_total", "Commit index.", () -> raft.get().commitIndex());
    meters.gauge(
        "etcd_server_proposals_applied_total", "Applied index.", () -> from.store().appliedIndex());
    meters.gauge(
        "etcd_server_proposals_pending",
        "Proposals that wait for their outcome.",
        from.pendingProposals());
    meters.gauge(
        "etcd_server_quota_backend_bytes", "Quota of the store in bytes.", () -> from.quotaBytes());
    meters.gauge(
        "etcd_mvcc_db_total_size_in_bytes",
        "Bytes of the store, as its quota counts them.",
        () -> from.store().sizeBytes());
    meters.gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "The same: nothing that is counted is free.",
        () -> from.store().sizeBytes());
    meters.gauge(
        "kvorum_store_file_bytes",
        "Bytes that the files of the store take on the disk.",
        () -> from.store().fileBytes());
    meters.gauge(
        "etcd_debugging_mvcc_current_revision", "Newest revision.", () -> from.store().head());
    meters.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Compacted revision.",
        () -> from.store().compactedRevision());
    meters.gauge(
        "etcd_debugging_auth_revision",
        "Revision of the users and roles.",
        () -> from.store().auth(AuthState::of).revision());
    meters.gauge(
        "etcd_debugging_mvcc_watch_stream_total", "Watch streams.", () -> from.watches().streams());
    meters.gauge("etcd_debugging_mvcc_watcher_total", "Watchers.", () -> from.watches().watchers());
    meters.gauge(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Watchers that are behind.",
        () -> from.watches().slowWatchers());
    meters.gauge(
        "etcd_debugging_mvcc_pending_events_total",
        "Events matched and not yet sent.",
        () -> from.watches().pendingEvents());
    meters.rising(
        "etcd_debugging_mvcc_events_total",
        "Events sent to watchers.",
        () -> from.watches().sentEvents());
    meters.gauge("etcd_debugging_mvcc_keys_total", "Keys.", () -> from.store().liveKeys());
    meters.gauge(
        "etcd_mvcc_db_open_read_transactions",
        "Read transactions under way.",
        () -> from.store().openReads());
    from.gates().states().forEach(this::addGate);
    AlarmMetrics alarms =
        new AlarmMetrics(meters, raft.get().self(), () -> from.cluster().get().alarms().all());
    refresh =
        () -> {
          alarms.refresh();
          minorVersion(from.cluster().get())
              .filter(clusterVersions::add)
              .ifPresent(added -> addVersion(added, from.cluster()));
        };
    meters.gauge(
        "kvorum_cluster_feature_level",
        "Level of replicated behaviour that the cluster has reached; 0 before there is one.",
        () -> from.cluster().get().version().map(ClusterVersion::getFeatureLevel).orElse(0));
    ProcessFacts.addTo(meters);
  }

  /// Adds the metrics of the memory and the connections that clients share.
  public void observe(ClientBudget budget) {
    meters.gauge(
        "kvorum_client_memory_bytes",
        "Memory that the requests, watchers and small responses of all clients hold.",
        budget::usedBytes);
    meters.gauge(
        "kvorum_client_memory_limit_bytes",
        "The most memory that all clients may hold.",
        budget::limitBytes);
    meters.rising(
        "kvorum_client_rejections_total",
        "Times that a client was denied memory because it was over its share.",
        budget::rejectionCount);
    meters.rising(
        "kvorum_client_evictions_total",
        "Client connections that were closed to make room for others.",
        budget::evictionCount);
  }

  /// Registers the gauges about the certificates of one side.
  public void observe(Tls tls) {
    String side = tls.side().toString();
    meters.gauge(
        "kvorum_certificate_expiry_days",
        "Days until the first of the certificates expires that this member presents.",
        tls::daysUntilExpiry,
        "endpoint",
        side);
    meters.gauge(
        "kvorum_certificate_files_unusable",
        "1 if the certificate files cannot be used, so that older certificates stay in force.",
        () -> tls.hasUnusableFiles() ? 1 : 0,
        "endpoint",
        side);
    meters.rising(
        "kvorum_rejected_connections_total",
        "Connections that were closed because of their handshake or certificate.",
        tls::rejectedConnections,
        "endpoint",
        side);
  }

  /// Registers the gauges about the backups that the member writes by itself.
  public void observe(ScheduledBackups backups) {
    meters.gauge(
        "kvorum_backup_interval_seconds",
        "Seconds between two backups.",
        () -> backups.interval().toMillis() / 1e3);
    meters.gauge(
        "kvorum_backup_last_success_timestamp_seconds",
        "When the newest backup was written, in seconds since 1970; 0 if there is none.",
        () -> backups.newest().map(newest -> newest.writtenAt().getEpochSecond()).orElse(0L));
    meters.gauge(
        "kvorum_backup_last_size_bytes",
        "Size of the newest backup; 0 if there is none.",
        () -> backups.newest().map(BackupFiles.Backup::bytes).orElse(0L));
    meters.rising(
        "kvorum_backup_failures_total", "Backups that could not be written.", backups::failures);
  }

  private void addGate(String name, boolean isOn) {
    meters.gauge(
        "etcd_server_feature_enabled",
        "1 if a feature gate is on.",
        () -> isOn ? 1 : 0,
        "name",
        name,
        "stage",
        FeatureGates.stageOf(name));
  }

  /// Adds a row for a version of the cluster. As in etcd, it stays when the cluster has reached the
  /// next version, with 0.
  private void addVersion(String version, Supplier<ClusterState> cluster) {
    meters.gauge(
        "etcd_cluster_version",
        "1 for the version that the cluster has reached.",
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

  /// All meters in the Prometheus text format.
  public String text() {
    refresh.run();
    return meters.text();
  }
}
