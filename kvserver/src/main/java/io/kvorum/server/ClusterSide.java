package io.kvorum.server;

import io.kvorum.replica.CallAnswers;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.lease.ForwardingLessor;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.maintenance.CorruptAlarm;
import io.kvorum.replica.maintenance.CorruptionChecks;
import io.kvorum.replica.maintenance.KeyHashes;
import io.kvorum.replica.maintenance.PeerHashes;
import io.kvorum.replica.membership.ClusterVersions;
import io.kvorum.replica.membership.LeadershipMoves;
import io.kvorum.replica.membership.Reconfiguration;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerHandler;
import io.kvorum.replica.peer.PeerPoll;
import io.kvorum.server.config.MemberConfig;
import java.util.function.LongSupplier;

/// A member's cluster-level services: lease forwarding, membership change validation, leadership
/// transfer, corruption checks and cluster version upgrades. The client-facing counterpart is
/// [ClientSide].
final class ClusterSide implements AutoCloseable {
  private final KeyHashes hashes;
  private final PeerHandler answers;
  private final ForwardingLessor lessor;
  private final Reconfiguration reconfiguration;
  private final LeadershipMoves moves;
  private final PeerHashes peerHashes;
  private final CorruptionChecks checks;
  private final ClusterVersions versions;

  ClusterSide(MemberConfig config, Replica replica, LongSupplier nanoClock, Lifetime lifetime) {
    MemberConfig.Consensus consensus = config.consensus();
    MemberConfig.DataChecks dataChecks = config.checks();
    PeerAnswer.Version ownVersion =
        new PeerAnswer.Version(config.reportedVersion(), FeatureLevel.newest());
    this.hashes =
        lifetime.add(
            new KeyHashes(
                replica.files().store(),
                dataChecks.compactionInterval().isZero()
                    ? KeyHashes.Compactions.IGNORED
                    : KeyHashes.Compactions.REMEMBERED,
                lifetime::fail));
    LocalLessor local =
        replica.applier().lessor(replica.raft()::status, replica.reads()::whenReady);
    this.answers = new CallAnswers(local, replica.leaderChanges(), hashes::at, ownVersion);
    this.lessor =
        new ForwardingLessor(
            local,
            replica.peers().calls(),
            replica.raft()::status,
            ForwardingLessor.Limits.of(consensus.requestTimeout()),
            nanoClock);
    this.reconfiguration =
        new Reconfiguration(
            replica.self(),
            consensus.reconfigurationChecks(),
            consensus.maxLearners(),
            replica::clusterState,
            replica.peers().connections());
    this.moves =
        new LeadershipMoves(
            replica.self(),
            replica.raft(),
            replica::clusterState,
            replica.peers().connections(),
            consensus.requestTimeout());
    PeerPoll poll = new PeerPoll(replica.self(), replica.peers().calls(), replica::clusterState);
    this.peerHashes = new PeerHashes(hashes, poll, consensus.requestTimeout(), nanoClock);
    this.checks =
        new CorruptionChecks(
            hashes,
            peerHashes,
            replica.reads()::whenReady,
            replica.raft()::status,
            new CorruptAlarm(replica::clusterState, replica.proposals()),
            new CorruptionChecks.Intervals(dataChecks.interval(), dataChecks.compactionInterval()));
    this.versions =
        new ClusterVersions(
            ownVersion, replica::clusterState, replica.raft()::status, poll, replica.proposals());
  }

  /// Returns the handler for peer requests.
  PeerHandler answers() {
    return answers;
  }

  /// Returns a lessor that works on any member by forwarding to the leader.
  Lessor lessor() {
    return lessor;
  }

  Reconfiguration reconfiguration() {
    return reconfiguration;
  }

  LeadershipMoves moves() {
    return moves;
  }

  /// Returns the source of this member's KV hashes, which serves both peers and clients.
  KeyHashes hashes() {
    return hashes;
  }

  /// Returns the component that compares this member's KV hash with those of its peers.
  PeerHashes peerHashes() {
    return peerHashes;
  }

  /// Runs the periodic checks and fails timed-out requests. Called a few times per second.
  void tick(long nowNanos) {
    lessor.tick(nowNanos);
    checks.tick(nowNanos);
    versions.tick(nowNanos);
  }

  /// Fails all pending and future lease requests to the leader.
  @Override
  public void close() {
    lessor.close();
  }
}
