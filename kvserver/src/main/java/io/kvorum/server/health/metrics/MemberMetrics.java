package io.kvorum.server.health.metrics;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchStats;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.data.DiskSpace;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.integrity.DivergenceMonitor;
import io.kvorum.replica.integrity.Scrubber;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.config.FeatureGates;
import io.kvorum.server.health.ClusterMonitor;
import io.kvorum.server.health.DiskSpaceGuard;
import io.kvorum.server.health.SettingsComparison;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The metrics that read a member's components, and that exist only until [#detach]. Thread-safe.
public final class MemberMetrics {
  private final Meters meters;
  private final Set<String> clusterVersions = ConcurrentHashMap.newKeySet(); // already exported
  private volatile BooleanSupplier hasLeader = () -> false;
  private volatile BooleanSupplier hasCorruptFile = () -> false;
  private volatile Runnable refresh = () -> {}; // registers new series before a scrape

  MemberMetrics(Meters meters) {
    this.meters = meters;
  }

  /// Returns the scope in which features register their metrics.
  public Meters meters() {
    return meters;
  }

  boolean hasLeader() {
    return hasLeader.getAsBoolean();
  }

  boolean hasCorruptFile() {
    return hasCorruptFile.getAsBoolean();
  }

  void refresh() {
    refresh.run();
  }

  /// Removes the metrics of the current member, which is being closed.
  public void detach() {
    hasLeader = () -> false;
    hasCorruptFile = () -> false;
    refresh = () -> {};
    clusterVersions.clear();
    meters.clear();
  }

  /// Creates the peer network metrics for the local member `self`.
  public PeerListener peerMetrics(MemberId self) {
    return new PeerMetrics(meters, self);
  }

  /// Creates the known peers gauge for the local member `self`. The returned consumer must be given
  /// the full set of members whenever membership changes.
  public Consumer<Set<MemberId>> membershipListener(MemberId self) {
    return new KnownPeerMetrics(meters, self)::updateMembers;
  }

  /// Returns a listener that records each health check of this type by name and outcome.
  public BiConsumer<String, Boolean> checkListener(String type) {
    Map<String, Boolean> lastResults = new ConcurrentHashMap<>();
    return (name, isHealthy) -> {
      if (lastResults.put(name, isHealthy) == null) {
        meters.gauge(
            "etcd_server_healthcheck",
            "Latest result of each health check (1 is healthy).",
            () -> lastResults.getOrDefault(name, false) ? 1 : 0,
            "type",
            type,
            "name",
            name);
      }
      meters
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
    registerRaft(sources);
    registerStore(sources);
    registerWatches(sources.watches());
    registerCluster(sources);
  }

  private void registerRaft(Sources sources) {
    Supplier<RaftStatus> raft = sources.raft();
    hasLeader = () -> raft.get().leader().isPresent();
    meters.gauge(
        "etcd_server_is_leader",
        "1 if this member is the leader.",
        () -> raft.get().role() == RoleKind.LEADER ? 1 : 0);
    meters.gauge(
        "etcd_server_is_learner",
        "1 if this member is a learner.",
        () -> sources.isLearner().getAsBoolean() ? 1 : 0);
    meters.gauge(
        "etcd_server_id", "ID of this member.", () -> 1, "server_id", raft.get().self().toString());
    meters.gauge(
        "etcd_server_version",
        "The version this member reports.",
        () -> 1,
        "server_version",
        sources.version());
    meters.gauge(
        "etcd_server_proposals_committed_total", "Commit index.", () -> raft.get().commitIndex());
    meters.gauge(
        "etcd_server_proposals_applied_total",
        "Applied index.",
        () -> sources.store().appliedIndex());
    meters.gauge(
        "etcd_server_proposals_pending",
        "Current number of pending proposals.",
        sources.pendingProposals());
  }

  private void registerStore(Sources sources) {
    meters.gauge(
        "etcd_server_quota_backend_bytes", "Storage quota in bytes.", () -> sources.quotaBytes());
    meters.gauge(
        "etcd_mvcc_db_total_size_in_bytes",
        "Store size in bytes, as counted against the quota.",
        () -> sources.store().sizeBytes());
    meters.gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Store size in use. Always equal to the total size.",
        () -> sources.store().sizeBytes());
    meters.gauge(
        "kvorum_store_file_bytes",
        "On-disk size of the store in bytes.",
        () -> sources.store().fileBytes());
    meters.gauge(
        "etcd_debugging_mvcc_current_revision",
        "Current revision of the store.",
        () -> sources.store().currentRevision());
    meters.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Compacted revision.",
        () -> sources.store().compactedRevision());
    meters.gauge(
        "etcd_debugging_auth_revision",
        "Current revision of the auth store.",
        () -> sources.store().auth(AuthState::of).revision());
    meters.gauge(
        "etcd_debugging_mvcc_keys_total",
        "Total number of keys.",
        () -> sources.store().liveKeyCount());
    meters.gauge(
        "etcd_mvcc_db_open_read_transactions",
        "Number of open read transactions.",
        () -> sources.store().openReadCount());
  }

  private void registerWatches(WatchStats watches) {
    meters.gauge(
        "etcd_debugging_mvcc_watch_stream_total",
        "Total number of watch streams.",
        watches::streams);
    meters.gauge(
        "etcd_debugging_mvcc_watcher_total", "Total number of watchers.", watches::watchers);
    meters.gauge(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Number of unsynced watchers.",
        watches::slowWatchers);
    meters.gauge(
        "etcd_debugging_mvcc_pending_events_total",
        "Number of events pending delivery.",
        watches::pendingEvents);
    meters.functionCounter(
        "etcd_debugging_mvcc_events_total", "Events sent to watchers.", watches::sentEvents);
  }

  private void registerCluster(Sources sources) {
    sources.gates().states().forEach(this::registerFeatureGate);
    AlarmMetrics alarms =
        new AlarmMetrics(
            meters, sources.raft().get().self(), () -> sources.cluster().get().alarms().all());
    refresh =
        () -> {
          alarms.refresh();
          minorVersion(sources.cluster().get())
              .filter(clusterVersions::add)
              .ifPresent(newVersion -> registerClusterVersion(newVersion, sources.cluster()));
        };
    meters.gauge(
        "kvorum_cluster_feature_level",
        "Cluster feature level, or 0 if not yet set.",
        () -> sources.cluster().get().version().map(ClusterVersion::getFeatureLevel).orElse(0));
    meters.gauge(
        "kvorum_cluster_pending_replacements",
        "Number of learners that have replaced a voting member and await their promotion.",
        () -> ClusterState.replacements(sources.cluster().get().membership()).size());
    meters.gauge(
        "kvorum_cluster_settings_mismatch",
        "Number of settings that can delete or expose data, and on which the members disagree.",
        () ->
            new SettingsComparison(sources.cluster().get().membership().getMembersList())
                .differences()
                .size());
  }

  /// Registers the metrics for the failure tolerance and for disk space.
  public void register(ClusterMonitor cluster, DiskSpaceMonitor disks, DiskSpaceGuard guard) {
    meters.gauge(
        "kvorum_cluster_failure_tolerance",
        "Number of further voting members that can fail. Negative if too few are available.",
        () -> orNaN(cluster.failureTolerance()));
    meters.gauge(
        "kvorum_cluster_voters", "Number of voting members.", () -> orNaN(cluster.voters()));
    meters.gauge(
        "kvorum_disk_rejecting_writes",
        "1 if puts are rejected because too few voting members have disk space.",
        () -> guard.rejectsGrowth() ? 1 : 0);
    registerDiskSpace("data", disks::dataSpace);
    registerDiskSpace("log", disks::logSpace);
  }

  private static double orNaN(OptionalInt value) {
    return value.isPresent() ? value.getAsInt() : Double.NaN;
  }

  private void registerDiskSpace(String directory, Supplier<DiskSpace> space) {
    meters.gauge(
        "kvorum_disk_free_bytes",
        "Free space on the file system of a directory.",
        () -> space.get().isKnown() ? space.get().freeBytes() : Double.NaN,
        "directory",
        directory);
    meters.gauge(
        "kvorum_disk_nearly_full",
        "1 if the file system of a directory is nearly full.",
        () -> space.get().isNearlyFull() ? 1 : 0,
        "directory",
        directory);
  }

  /// Registers the metrics for divergence checks and the scrub.
  public void register(DivergenceMonitor divergence, Scrubber scrubber) {
    hasCorruptFile = scrubber::hasFoundCorruption;
    meters.gauge(
        "kvorum_state_confirmed_index",
        "Highest index at which a majority has confirmed this member's state hash.",
        divergence::confirmedIndex);
    meters.gauge(
        "kvorum_scrub_interval_seconds",
        "Scrub interval in seconds, or 0 if the scrub is disabled.",
        () -> scrubber.interval().toMillis() / 1e3);
    meters.gauge(
        "kvorum_scrub_last_success_timestamp_seconds",
        "Unix time of the latest scrub that found no damage, or else of the member's creation.",
        () -> scrubber.lastSuccessMillis() / 1e3);
  }

  /// Registers the gauge for the delay that drives the write throttle.
  public void registerDelay(LongSupplier delayNanos) {
    meters.gauge(
        "kvorum_server_delay_seconds",
        "How far this member is behind in applying writes and in dispatching their watch events.",
        () -> delayNanos.getAsLong() / 1e9);
  }

  /// Registers the metrics of the audit log.
  public void register(AuditLog auditLog) {
    meters.functionCounter(
        "kvorum_audit_dropped_records_total",
        "Total number of audit records dropped because the queue was full.",
        auditLog::droppedCount);
  }

  private void registerFeatureGate(String name, boolean isEnabled) {
    meters.gauge(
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
    meters.gauge(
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
}
