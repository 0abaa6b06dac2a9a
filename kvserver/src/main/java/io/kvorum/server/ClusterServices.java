package io.kvorum.server;

import static io.kvorum.server.MemberHost.CLOCK;
import static io.kvorum.server.MemberThreads.TICK_MILLIS;
import static io.kvorum.server.config.Settings.COMPACT_HASH_CHECK_TIME;
import static io.kvorum.server.config.Settings.CORRUPT_CHECK_TIME;
import static io.kvorum.server.config.Settings.DIVERGENCE_CHECK_INTERVAL;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.FEATURE_GATES;
import static io.kvorum.server.config.Settings.MAX_LEARNERS;
import static io.kvorum.server.config.Settings.RESERVE_DISK_SPACE;
import static io.kvorum.server.config.Settings.SCRUB_INTERVAL;
import static io.kvorum.server.config.Settings.STRICT_RECONFIG_CHECK;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.data.UndoWindowTrimmer;
import io.kvorum.replica.integrity.CheckIntervals;
import io.kvorum.replica.integrity.CorruptAlarm;
import io.kvorum.replica.integrity.CorruptionLatch;
import io.kvorum.replica.integrity.DivergenceMonitor;
import io.kvorum.replica.integrity.Scrubber;
import io.kvorum.replica.lease.ForwardingLessor;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.membership.ClusterVersionMonitor;
import io.kvorum.replica.membership.LearnerPromoter;
import io.kvorum.replica.membership.ReconfigurationChecks;
import io.kvorum.replica.membership.ReconfigurationValidator;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.admin.doctor.ClusterMonitor;
import io.kvorum.server.admin.doctor.HealthReporter;
import io.kvorum.server.cluster.LeaderPriorityGuard;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.repair.RepairSource;
import io.kvorum.server.rpc.DiskSpaceGuard;
import io.kvorum.server.standby.Standby;
import io.kvorum.server.standby.StandbyLimits;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Assembles what a [Member] does for its cluster: leases, membership changes, health reports,
/// integrity checks, and following another cluster. [ClientApi] builds on these services.
final class ClusterServices {
  final PeerBroadcaster broadcaster;
  final ForwardingLessor lessor;
  final ReconfigurationValidator validator;
  final LearnerPromoter promoter;
  final Scrubber scrubber;
  final HealthReporter health;
  final ClusterMonitor monitor;
  final DiskSpaceGuard diskGuard;
  final LeaderPriorityGuard priorityGuard;
  final Standby standby;

  private final MemberComponents member;
  private final MemberConfig config;
  private final Replica replica;
  private final List<LongConsumer> ticks;

  /// Registers the services with the peer transport, which must not be open yet.
  ClusterServices(MemberComponents member) {
    this.member = member;
    this.config = member.host().config;
    this.replica = member.replica();
    MemberHost host = member.host();
    ServerMetrics metrics = host.metrics;
    MemberResources resources = member.resources();
    MemberStorage storage = member.storage();
    MvccStore store = storage.store();
    Executor background = member.threads().pools().background();
    MemberId self = replica.self();
    long nowNanos = CLOCK.getAsLong();
    Supplier<RaftStatus> raft = replica.raft()::status;
    Supplier<ClusterState> cluster = replica::clusterState;
    PeerConnectionTracker connections = replica.peers().connections();
    this.broadcaster = new PeerBroadcaster(self, replica.peers().rpc(), cluster);

    this.lessor = newLessor();
    this.validator = newValidator();
    var versions =
        new ClusterVersionMonitor(
            config.get(ETCD_VERSION), cluster, raft, broadcaster, replica.proposals());

    Runnable freeSpace = config.get(RESERVE_DISK_SPACE) ? store::flushAsync : () -> {};
    var disks =
        new DiskSpaceMonitor(
            storage.directory(), store::sizeBytes, freeSpace, background, nowNanos);
    var undoWindow =
        new UndoWindowTrimmer(
            store,
            config.undoWindow(),
            disks::dataSpace,
            InstantSource.system(),
            background,
            nowNanos);
    this.diskGuard = new DiskSpaceGuard(self, replica.transfers(), host.actions, nowNanos);
    this.priorityGuard = new LeaderPriorityGuard(self, replica.transfers(), host.actions);
    this.standby =
        new Standby(
            config,
            storage,
            new Standby.Replication(
                replica.proposals(), cluster, replica::isLeader, diskGuard::rejectsGrowth),
            host.hooks.tune(StandbyLimits.DEFAULT),
            CLOCK,
            resources);
    var sources =
        new HealthReporter.Sources(
            host.lifecycle::state,
            store,
            raft,
            cluster,
            replica.disk(),
            disks,
            connections,
            replica.transfers(),
            standby::status,
            undoWindow::report,
            InstantSource.system());
    this.health = new HealthReporter(config, sources, metrics.health(), broadcaster);
    this.monitor = new ClusterMonitor(self, health, this::onHealthReports, nowNanos);
    metrics.health().register(diskGuard);
    metrics.register(monitor, disks);

    DivergenceMonitor divergence = newDivergenceMonitor(nowNanos);
    replica.setSnapshotGate(divergence::whenSnapshotAllowed);
    this.promoter =
        new LearnerPromoter(
            replica.raft(),
            cluster,
            connections,
            replica.proposals(),
            host.actions,
            divergence::isDisputed);
    this.scrubber = resources.add(newScrubber(divergence, disks));
    new RepairSource(
            raft, cluster, replica.peers(), replica.snapshots().sender(), scrubber::verifySource)
        .register();
    metrics.register(divergence, scrubber);

    this.ticks =
        List.of(
            lessor::tick,
            divergence::tick,
            now -> scrubber.tick(),
            versions::tick,
            promoter::tick,
            health::tick,
            disks::tick,
            undoWindow::tick,
            monitor::tick);
  }

  /// Starts the services' periodic work.
  void start() {
    ticks.forEach(tick -> member.threads().scheduleAtFixedRate(TICK_MILLIS, tick));
  }

  private ForwardingLessor newLessor() {
    Supplier<RaftStatus> raft = replica.raft()::status;
    PeerRpc rpc = replica.peers().rpc();
    LocalLessor localLessor = replica.applier().lessor(raft, replica.reads()::whenReady);
    ForwardingLessor.serve(rpc, localLessor);
    return new ForwardingLessor(
        localLessor, rpc, raft, ForwardingLessor.Limits.of(config.requestTimeout()), CLOCK);
  }

  private ReconfigurationValidator newValidator() {
    return new ReconfigurationValidator(
        replica.self(),
        config.get(STRICT_RECONFIG_CHECK)
            ? ReconfigurationChecks.STRICT
            : ReconfigurationChecks.OFF,
        config.get(MAX_LEARNERS),
        replica::clusterState,
        replica.peers().connections());
  }

  private void onHealthReports(DiskSpaceGuard.Voters voters, long nowNanos) {
    if (config.get(RESERVE_DISK_SPACE)) {
      diskGuard.onReports(voters, nowNanos);
    }
    priorityGuard.onReports(voters, nowNanos);
  }

  private CheckIntervals checkIntervals() {
    return CheckIntervals.of(
        config.get(DIVERGENCE_CHECK_INTERVAL),
        config.get(SCRUB_INTERVAL),
        config.get(CORRUPT_CHECK_TIME),
        config.get(FEATURE_GATES).isEnabled("CompactHashCheck")
            ? config.get(COMPACT_HASH_CHECK_TIME)
            : Duration.ZERO);
  }

  private DivergenceMonitor newDivergenceMonitor(long nowNanos) {
    return new DivergenceMonitor(
        new DivergenceMonitor.Sources(
            replica.self(),
            replica.applier()::stateHashes,
            replica::voters,
            broadcaster,
            member.storage().snapshots().confirmation(),
            member.threads().pools().background()),
        new DivergenceMonitor.Options(checkIntervals().comparison(), config.isAutoRepairEnabled()),
        new CorruptAlarm(replica::clusterState, replica.proposals()),
        member.resources()::fail,
        nowNanos);
  }

  private Scrubber newScrubber(DivergenceMonitor divergence, DiskSpaceMonitor disks) {
    return new Scrubber(
        member.storage(),
        divergence,
        new CorruptionLatch(
            replica.self(),
            replica::voters,
            (peer, time) ->
                replica.peers().connections().isConnectedFor(peer, time)
                    && !divergence.isCopy(peer),
            member.resources()::fail),
        checkIntervals(),
        new Scrubber.Sources(
            replica::clusterState,
            () -> disks.dataSpace().isNearlyFull(),
            CLOCK,
            InstantSource.system()),
        member.resources()::fail);
  }
}
