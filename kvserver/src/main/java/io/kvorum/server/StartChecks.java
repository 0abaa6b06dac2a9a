package io.kvorum.server;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.PeerHashes;
import io.kvorum.server.bootstrap.RemoteCluster;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.logging.StartupWait;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Aborts a startup that would endanger the cluster's data. The checks query the other members or
/// use locally known membership.
final class StartChecks {
  private static final Logger log = LoggerFactory.getLogger(StartChecks.class);

  /// How many election timeouts a starting member waits for its peers to connect. Peers only retry
  /// periodically.
  private static final int CONNECTING_TIMEOUTS = 2;

  private final MemberConfig config;
  private final Replica replica;
  private final PeerHashes hashes;
  private final Lifetime lifetime;

  /// @param hashes compares this member's KV hash with those of its peers
  StartChecks(MemberConfig config, Replica replica, PeerHashes hashes, Lifetime lifetime) {
    this.config = config;
    this.replica = replica;
    this.hashes = hashes;
    this.lifetime = lifetime;
  }

  /// Rejects startup from a copy of a running member's data directory. The copy would impersonate
  /// that member, and the two would send conflicting votes and acknowledgments.
  ///
  /// @throws StartFailure if another process responds as this member at its peer URLs
  void refuseTwin() throws StartFailure {
    List<String> ownUrls =
        replica.clusterState().membership().getMembersList().stream()
            .filter(member -> member.getId() == replica.self().value())
            .flatMap(member -> member.getPeerUrlsList().stream())
            .toList();
    Optional<String> twin =
        RemoteCluster.twinOf(
            replica.self(),
            replica.files().identity().clusterId(),
            ownUrls,
            config.encryption().members());
    if (twin.isPresent()) {
      throw new StartFailure(
          "member "
              + replica.self()
              + " is already running at "
              + twin.get()
              + "; a copy of its data directory must not be started");
    }
  }

  /// Runs the initial corruption check against the peers. Skipped on first boot, when there is
  /// nothing to compare.
  ///
  /// @throws StartFailure if a peer has different data at the same revision
  void refuseInconsistency() throws StartFailure {
    if (config.checks().atStart() == MemberConfig.DataChecks.AtStart.TRUSTED
        || replica.files().isFirstBoot()) {
      return;
    }
    StartupWait wait = StartupWait.begin("the peers' hashes for the initial corruption check");
    try (wait) {
      awaitConnections();
      log.atInfo()
          .addKeyValue("local-member-id", replica.self())
          .log("starting initial corruption check");
      if (lifetime.orFailure(hashes.differ()).get()) {
        throw new StartFailure(replica.self() + " found data inconsistency with peers");
      }
    } catch (ExecutionException e) {
      throw new StartFailure(replica.self() + " failed to fetch hash", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartFailure("interrupted while comparing data with peers", e);
    }
  }

  /// Waits up to [#CONNECTING_TIMEOUTS] election timeouts for all peers to connect.
  private void awaitConnections() throws InterruptedException {
    long stepMillis = config.consensus().heartbeatInterval().toMillis();
    long limitMillis = CONNECTING_TIMEOUTS * config.consensus().electionTimeout().toMillis();
    for (long waited = 0; waited < limitMillis && !areOthersConnected(); waited += stepMillis) {
      Thread.sleep(stepMillis);
    }
  }

  private boolean areOthersConnected() {
    return replica.clusterState().membership().getMembersList().stream()
        .map(member -> new MemberId(member.getId()))
        .allMatch(
            member ->
                member.equals(replica.self())
                    || replica.peers().connections().upTime(member).isPresent());
  }
}
