package io.kvorum.server.health;

import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.KvorumSettings.LEADER_PRIORITY;
import static io.kvorum.server.config.MaintenanceSettings.UNSAFE_NO_FSYNC;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.proto.health.MemberRef;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.snapshot.SnapshotProgress;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.data.DiskMonitor;
import io.kvorum.replica.data.DiskSpace;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.peer.HealthReportRequest;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.config.AutoCompaction;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.transport.tls.Tls;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Builds this member's health report from state in memory, and collects the reports of all
/// members. It responds to peers even while this member is still starting. Thread-safe.
public final class HealthReporter {
  private final MemberConfig config;
  private final Sources sources;
  private final HealthRecorder recorder;
  private final ProgressSampler progress;
  private final PeerBroadcaster.Broadcast<HealthReportRequest, HealthReport> method;
  private final SingleFlight<ClusterReport> collection;

  /// The parts of a member that its report describes.
  ///
  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param others adds what other components contribute to a full report
  public record Sources(
      Supplier<ServerState> state,
      MvccStore store,
      Supplier<RaftStatus> raft,
      Supplier<ClusterState> cluster,
      DiskMonitor disk,
      DiskSpaceMonitor diskSpace,
      PeerConnectionTracker connections,
      LeadershipTransferManager transfers,
      Supplier<Optional<SnapshotProgress>> incomingSnapshot,
      BooleanSupplier rejectsGrowth,
      Consumer<HealthReport.Builder> others,
      InstantSource clock) {}

  public HealthReporter(
      MemberConfig config,
      Sources sources,
      HealthRecorder recorder,
      PeerBroadcaster broadcaster,
      StatusProber prober) {
    this.config = config;
    this.sources = sources;
    this.recorder = recorder;
    this.progress = new ProgressSampler(recorder.startNanos(), sources.store().compactedRevision());
    this.method =
        broadcaster.register(
            "Health",
            HealthReportRequest.parser(),
            HealthReport.parser(),
            request -> completedFuture(respond(request)));
    this.collection =
        new SingleFlight<>(() ->
            callAll(HealthReportRequest.getDefaultInstance())
                .thenCompose(cluster -> addStatuses(cluster, prober)));
  }

  /// Called a few times per second, on the `clock` thread.
  public void tick(long nowNanos) {
    progress.sample(nowNanos, sources.raft().get().commitIndex(), recorder.requests());
    progress.sampleCompactedRevision(nowNanos, sources.store().compactedRevision());
  }

  public HealthRecorder recorder() {
    return recorder;
  }

  /// Asks all members for their reports, and those that are not connected for their status.
  /// Concurrent callers share one request to each peer.
  public CompletableFuture<ClusterReport> collect() {
    return collection.get();
  }

  /// Asks all members only for their roles, their progress, their clocks, their load, and the state
  /// of their disks.
  CompletableFuture<ClusterReport> collectBrief() {
    return callAll(HealthReportRequest.newBuilder().setBrief(true).build());
  }

  /// Like [#collectBrief], and also asks for their rates of requests.
  public CompletableFuture<ClusterReport> collectWithRates() {
    return callAll(HealthReportRequest.newBuilder().setBrief(true).setWithRate(true).build());
  }

  private HealthReport respond(HealthReportRequest request) {
    HealthReport report = request.getBrief() ? briefReport() : report();
    return request.getWithRate()
        ? report.toBuilder().setRequestsPerSecond(progress.requestsPerSecond()).build()
        : report;
  }

  private CompletableFuture<ClusterReport> callAll(HealthReportRequest request) {
    return method
        .callAll(request)
        .thenApply(members -> new ClusterReport(config.identity().name(), members));
  }

  /// A member that is connected but does not respond is slow or frozen, and asking again would only
  /// delay the result.
  private CompletableFuture<ClusterReport> addStatuses(ClusterReport cluster, StatusProber prober) {
    List<Long> connected =
        cluster.unreachable().stream()
            .map(Member::getId)
            .filter(id -> sources.connections().uptime(new MemberId(id)).isPresent())
            .toList();
    return prober
        .probe(
            cluster.unreachable().stream().filter(it -> !connected.contains(it.getId())).toList())
        .thenApply(statuses ->
            new ClusterReport(cluster.observer(), cluster.members(), statuses, connected));
  }

  private HealthReport briefReport() {
    RaftStatus status = sources.raft().get();
    SyncLatencyWindow.Summary syncs = recorder.syncLatency();
    HealthRecorder.Latencies latencies = recorder.latencies();
    return HealthReport.newBuilder()
        .setHealth(health(status).setDiskLatencyMicros(syncs.medianNanos() / 1000))
        .setRaft(raft(status))
        .setClockMillis(sources.clock().millis())
        .putAllReadLatencies(latencies.reads())
        .putAllWriteLatencies(latencies.writes())
        .setDisk(
            HealthReport.Disk.newBuilder()
                .setRecentSyncs(syncs.count())
                .setStalledMillis(sources.disk().stall().map(Duration::toMillis).orElse(0L))
                .setSyncDisabled(config.get(UNSAFE_NO_FSYNC))
                .setDataSpace(space(sources.diskSpace().dataSpace()))
                .setLogSpace(space(sources.diskSpace().logSpace()))
                .setRejectsGrowth(sources.rejectsGrowth().getAsBoolean()))
        .build();
  }

  private static HealthReport.Disk.Space.Builder space(DiskSpace space) {
    return HealthReport.Disk.Space.newBuilder()
        .setFreeBytes(space.freeBytes())
        .setNearlyFull(space.isNearlyFull())
        .setRecoveryBytes(space.recoveryBytes());
  }

  private HealthReport report() {
    HealthReport.Builder report =
        briefReport().toBuilder()
            .setHistory(history())
            .addAllCertificates(
                recorder.certificates().stream()
                    .flatMap(tls -> certificates(tls).stream())
                    .toList())
            .addAllListeners(listeners())
            .addAllAlarms(sources.cluster().get().alarms().all())
            .setAuthEnabled(sources.store().auth(AuthState::of).isEnabled())
            .addAllRepairingPeers(
                sources.connections().repairing().stream().map(MemberId::value).toList())
            .addAllRefusals(recorder.refusals().stream().map(HealthReporter::refusals).toList())
            .addAllActions(recorder.actions().summaries().stream().map(this::actions).toList());
    recorder
        .downloadNanos()
        .ifPresent(
            nanos -> report.getBackupsBuilder().setDownloadAgeMillis(recorder.millisSince(nanos)));
    sources.incomingSnapshot().get().ifPresent(snapshot -> SnapshotStatus.addTo(report, snapshot));
    sources.others().accept(report);
    return report.build();
  }

  private HealthReport.Actions actions(AutomaticActions.Summary summary) {
    return HealthReport.Actions.newBuilder()
        .setCount(summary.count())
        .setAgeMillis(recorder.millisSince(summary.latestNanos()))
        .setDescription(summary.latestDescription())
        .build();
  }

  private static HealthReport.Refusals refusals(Refusals.Summary summary) {
    return HealthReport.Refusals.newBuilder()
        .setReason(summary.reason().label())
        .setCount(summary.count())
        .setAgeMillis(summary.lastAge().toMillis())
        .setTenant(summary.lastTenant())
        .build();
  }

  private MemberHealth.Builder health(RaftStatus status) {
    ServerState state = sources.state().get();
    return MemberHealth.newBuilder()
        .setState(state.name())
        .setStateDescription(state.diagnosis())
        .setAppliedIndex(sources.store().appliedIndex())
        .setMember(
            MemberRef.newBuilder().setId(status.self().value()).setName(config.identity().name()))
        .setRole(
            switch (status.role()) {
              case FOLLOWER -> MemberHealth.Role.FOLLOWER;
              case PRE_CANDIDATE, CANDIDATE -> MemberHealth.Role.CANDIDATE;
              case LEADER -> MemberHealth.Role.LEADER;
            })
        .setLeaderPriority(config.get(LEADER_PRIORITY))
        .setSizeBytes(sources.store().sizeBytes())
        .setQuotaBytes(config.quotaBytes().orElse(0))
        .setUptimeMillis(recorder.millisSince(recorder.startNanos()))
        .setRequests(recorder.requests())
        .setRequestMicros(recorder.requestMicros());
  }

  private HealthReport.Raft.Builder raft(RaftStatus status) {
    Optional<LeadershipTransferManager.Request> request = sources.transfers().latestRequest();
    return HealthReport.Raft.newBuilder()
        .setRequestedLeaderId(request.map(it -> it.target().value()).orElse(0L))
        .setRequestedTerm(request.map(LeadershipTransferManager.Request::term).orElse(0L))
        .setTerm(status.term())
        .setLeaderId(status.leader().map(MemberId::value).orElse(0L))
        .setLeaderlessMillis(recorder.leaderlessMillis())
        .setElectionTimeoutMillis(config.get(ELECTION_TIMEOUT).toMillis())
        .setCommitIndex(status.commitIndex())
        .setEarlierCommitIndex(progress.earlierCommitIndex())
        .setAppliedIndex(sources.store().appliedIndex());
  }

  private HealthReport.History.Builder history() {
    MvccStore store = sources.store();
    return HealthReport.History.newBuilder()
        .setRevision(store.currentRevision())
        .setCompactRevision(Math.max(0, store.compactedRevision()))
        .setUncompactedMillis(recorder.millisSince(progress.compactionNanos()))
        .setSizeBytes(store.historyBytes())
        .setAutoCompaction(!(config.compaction() instanceof AutoCompaction.Off));
  }

  private Optional<HealthReport.Certificates> certificates(Tls tls) {
    return tls.expiry()
        .map(expiry ->
            HealthReport.Certificates.newBuilder()
                .setEndpoint(tls.endpointType().toString())
                .setRemainingMillis(expiry.toEpochMilli() - sources.clock().millis())
                .setFilesInvalid(tls.hasInvalidFiles())
                .build());
  }

  private List<HealthReport.Listener> listeners() {
    List<HealthReport.Listener> listeners = new ArrayList<>();
    for (MemberConfig.Listeners.ServedUrl served : config.listeners().servedUrls()) {
      listeners.add(listener(served.url(), config.tls().clients()).build());
    }
    for (ListenUrl url : config.listeners().peerUrls()) {
      listeners.add(listener(url, config.tls().peers()).setPeer(true).build());
    }
    return listeners;
  }

  private static HealthReport.Listener.Builder listener(ListenUrl url, MemberConfig.TlsConfig tls) {
    return HealthReport.Listener.newBuilder()
        .setUrl(url.toString())
        .setExposed(!url.isLocal())
        .setTls(url.scheme().usesTls())
        .setMutualTls(url.scheme().usesTls() && tls.trust().requireClientCert());
  }
}
