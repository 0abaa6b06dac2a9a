package io.kvorum.server.health.metrics;

import io.grpc.ServerStreamTracer;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.snapshot.SnapshotTransferListener;
import io.kvorum.replica.apply.ApplyRecorder;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.health.HealthRecorder;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.pipeline.CallRecorder;
import io.kvorum.server.transport.tls.Tls;
import io.micrometer.core.instrument.Counter;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Declares a server's metrics, under etcd's names (spec/operations.md §3). Those that read a
/// member's components are [MemberMetrics]. Thread-safe.
public final class ServerMetrics {
  private final Meters meters = new Meters();
  private final MemberMetrics member = new MemberMetrics(meters.newScope());
  private final ClientTrafficMetrics clientTraffic = new ClientTrafficMetrics(meters);
  private final HealthRecorder health;
  private final StorageMetrics storage;
  private final ApplyMetrics applyMetrics;
  private final CallMetrics calls;
  private final RequestMetrics requests;
  private final SnapshotMetrics snapshots = new SnapshotMetrics(meters);
  private final LongSupplier nanoClock;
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
    SlowRequestLog slowRequests = new SlowRequestLog(meters, config, nanoClock);
    this.applyMetrics = new ApplyMetrics(meters, slowRequests);
    this.calls = new CallMetrics(meters, config, health, slowRequests);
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
        "etcd_server_has_leader", "1 if a leader is known.", () -> member.hasLeader() ? 1 : 0);
    meters.gauge(
        "kvorum_store_damaged",
        "1 if this member has found damage in its files that has not been repaired yet.",
        () -> state.get() instanceof ServerState.Repairing || member.hasCorruptFile() ? 1 : 0);
    meters.gauge(
        "kvorum_repair_limit_reached",
        "1 if the store is damaged, but has been repaired too often to be repaired again.",
        () -> state.get() instanceof ServerState.Repairing repair && repair.isAtLimit() ? 1 : 0);
    meters.gauge(
        "kvorum_quarantine_limit_reached",
        "1 if the data directory is stale, but holds too many quarantined copies to be replaced.",
        () -> state.get() instanceof ServerState.Replacing stale && stale.isAtLimit() ? 1 : 0);
  }

  public MemberMetrics member() {
    return member;
  }

  /// Returns the recorder for health reports. These metrics pass it the events that both need.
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

  public RequestMetrics requests() {
    return requests;
  }

  /// Returns the snapshot transfer metrics.
  public SnapshotTransferListener snapshots() {
    return snapshots;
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

  /// Registers the metrics for the shared client memory and connection budget.
  public void register(MemoryLedger budget) {
    health.register(budget.refusals());
    meters.gauge(
        "kvorum_client_memory_bytes",
        "Memory held by client requests, watchers and small responses.",
        budget::usedBytes);
    meters.gauge(
        "kvorum_client_memory_limit_bytes",
        "Memory limit shared by all clients.",
        budget::limitBytes);
    for (Refusals.Reason reason : Refusals.Reason.values()) {
      meters.functionCounter(
          "kvorum_client_refusals_total",
          "Calls and connections that a resource limit has rejected, ended, or delayed.",
          () -> budget.refusals().count(reason),
          "reason",
          reason.label());
    }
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

  /// Renders all metrics in the Prometheus text format.
  public String scrape() {
    member.refresh();
    return meters.scrape();
  }
}
