package io.kvorum.server;

import static io.kvorum.server.config.Settings.COMPACT_HASH_CHECK_TIME;
import static io.kvorum.server.config.Settings.CORRUPT_CHECK_TIME;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.FEATURE_GATES;
import static io.kvorum.server.config.Settings.MAX_LEARNERS;
import static io.kvorum.server.config.Settings.RESERVE_DISK_SPACE;
import static io.kvorum.server.config.Settings.STRICT_RECONFIG_CHECK;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.LocalPeerHandler;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.lease.ForwardingLessor;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.maintenance.CorruptAlarm;
import io.kvorum.replica.maintenance.CorruptionChecker;
import io.kvorum.replica.maintenance.KeyspaceHasher;
import io.kvorum.replica.maintenance.PeerHashFetcher;
import io.kvorum.replica.membership.ClusterVersionMonitor;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.replica.membership.ReconfigurationChecks;
import io.kvorum.replica.membership.ReconfigurationValidator;
import io.kvorum.replica.membership.ReplacementPromoter;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.peer.PeerHandler;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.doctor.ClusterMonitor;
import io.kvorum.server.doctor.HealthRecorder;
import io.kvorum.server.doctor.HealthReporter;
import io.kvorum.server.peer.AdminFanOut;
import io.kvorum.server.repair.RepairSource;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// A member's cluster-level services: lease forwarding, membership change validation, leadership
/// transfer, corruption checks, cluster version upgrades and health reports. The client-facing
/// counterpart is [ApiServer].
final class ClusterServices implements AutoCloseable {
  private final KeyspaceHasher hasher;
  private final AdminFanOut fanOut;
  private final PeerHandler peerHandler;
  private final ForwardingLessor lessor;
  private final ReconfigurationValidator reconfigurationValidator;
  private final LeadershipTransferManager leadershipTransferManager;
  private final ReplacementPromoter replacementPromoter;
  private final PeerHashFetcher peerHashFetcher;
  private final CorruptionChecker corruptionChecker;
  private final ClusterVersionMonitor versionMonitor;
  private final DiskSpaceMonitor diskSpace;
  private final HealthReporter healthReporter;
  private final ClusterMonitor monitor;
  private final IntegrityChecks integrity;

  ClusterServices(
      MemberConfig config,
      Replica replica,
      HealthRecorder health,
      Executor background,
      LongSupplier nanoClock,
      Lifecycle lifecycle) {
    Duration compactionCheckInterval =
        config.get(FEATURE_GATES).isEnabled("CompactHashCheck")
            ? config.get(COMPACT_HASH_CHECK_TIME)
            : Duration.ZERO;
    PeerResponse.Version localVersion =
        new PeerResponse.Version(config.get(ETCD_VERSION), FeatureLevel.latest());
    this.hasher =
        lifecycle.add(
            new KeyspaceHasher(
                replica.storage().store(),
                compactionCheckInterval.isZero()
                    ? KeyspaceHasher.CompactionHashing.DISABLED
                    : KeyspaceHasher.CompactionHashing.ENABLED,
                lifecycle::fail));
    LocalLessor localLessor =
        replica.applier().lessor(replica.raft()::status, replica.reads()::whenReady);
    PeerBroadcaster broadcaster =
        new PeerBroadcaster(replica.self(), replica.peers().rpc(), replica::clusterState);
    this.fanOut = new AdminFanOut(replica.self(), broadcaster::broadcast, replica::clusterState);
    this.peerHandler =
        new LocalPeerHandler(
            localLessor,
            replica.memberChangeProposer(),
            hasher::hashAt,
            localVersion,
            fanOut::handle);
    this.lessor =
        new ForwardingLessor(
            localLessor,
            replica.peers().rpc(),
            replica.raft()::status,
            ForwardingLessor.Limits.of(config.requestTimeout()),
            nanoClock);
    this.reconfigurationValidator =
        new ReconfigurationValidator(
            replica.self(),
            config.get(STRICT_RECONFIG_CHECK)
                ? ReconfigurationChecks.STRICT
                : ReconfigurationChecks.OFF,
            config.get(MAX_LEARNERS),
            replica::clusterState,
            replica.peers().connections());
    this.leadershipTransferManager =
        new LeadershipTransferManager(
            replica.self(),
            replica.raft(),
            replica::clusterState,
            replica.peers().connections(),
            config.requestTimeout());
    this.replacementPromoter =
        new ReplacementPromoter(
            replica.raft(),
            replica::clusterState,
            replica.peers().connections(),
            replica.proposals(),
            learner ->
                health
                    .actions()
                    .record(
                        AutomaticActions.Kind.MEMBER_PROMOTE,
                        "promoted member %s, which has replaced a voter"
                            .formatted(new MemberId(learner.getId()))));
    this.peerHashFetcher =
        new PeerHashFetcher(hasher, broadcaster, config.requestTimeout(), nanoClock);
    this.corruptionChecker =
        new CorruptionChecker(
            hasher,
            peerHashFetcher,
            replica.reads()::whenReady,
            replica.raft()::status,
            new CorruptAlarm(replica::clusterState, replica.proposals()),
            new CorruptionChecker.Intervals(
                config.get(CORRUPT_CHECK_TIME), compactionCheckInterval));
    this.versionMonitor =
        new ClusterVersionMonitor(
            localVersion,
            replica::clusterState,
            replica.raft()::status,
            broadcaster,
            replica.proposals());
    MvccStore store = replica.storage().store();
    this.diskSpace =
        new DiskSpaceMonitor(
            replica.storage().directory(),
            store::sizeBytes,
            config.get(RESERVE_DISK_SPACE) ? store::flushAsync : () -> {},
            background,
            nanoClock.getAsLong());
    this.integrity =
        lifecycle.add(
            new IntegrityChecks(config, replica, fanOut, diskSpace, nanoClock, lifecycle));
    RepairSource repairSource =
        new RepairSource(
            replica.raft()::status,
            replica::clusterState,
            replica.peers(),
            replica.snapshots().sender(),
            integrity.scrubber()::verifySource);
    repairSource.register(fanOut);
    this.healthReporter =
        new HealthReporter(
            config,
            new HealthReporter.Sources(
                store,
                replica.raft()::status,
                replica::clusterState,
                replica.disk(),
                diskSpace,
                replica.peers().connections(),
                InstantSource.system()),
            health,
            fanOut);
    this.monitor =
        new ClusterMonitor(
            config, replica.self(), healthReporter, health, leadershipTransferManager);
  }

  /// Returns the handler for peer requests.
  PeerHandler peerHandler() {
    return peerHandler;
  }

  AdminFanOut fanOut() {
    return fanOut;
  }

  HealthReporter healthReporter() {
    return healthReporter;
  }

  DiskSpaceMonitor diskSpace() {
    return diskSpace;
  }

  IntegrityChecks integrity() {
    return integrity;
  }

  ClusterMonitor monitor() {
    return monitor;
  }

  /// Returns a lessor that works on any member by forwarding to the leader.
  Lessor lessor() {
    return lessor;
  }

  ReconfigurationValidator reconfigurationValidator() {
    return reconfigurationValidator;
  }

  LeadershipTransferManager leadershipTransferManager() {
    return leadershipTransferManager;
  }

  /// Returns the source of this member's KV hashes, which serves both peers and clients.
  KeyspaceHasher hasher() {
    return hasher;
  }

  /// Returns the component that compares this member's KV hash with those of its peers.
  PeerHashFetcher peerHashFetcher() {
    return peerHashFetcher;
  }

  /// Runs the periodic checks and fails timed-out requests. Called a few times per second.
  void tick(long nowNanos) {
    lessor.tick(nowNanos);
    corruptionChecker.tick(nowNanos);
    integrity.tick(nowNanos);
    versionMonitor.tick(nowNanos);
    replacementPromoter.tick(nowNanos);
    healthReporter.tick(nowNanos);
    diskSpace.tick(nowNanos);
    monitor.tick(nowNanos);
  }

  /// Fails all pending and future lease requests to the leader.
  @Override
  public void close() {
    lessor.close();
  }
}
