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

/// Refuses a start that would endanger the data of the cluster. These checks ask the other members,
/// or use what this member knows about them.
final class StartChecks {
  private static final Logger log = LoggerFactory.getLogger(StartChecks.class);

  /// The number of election timeouts for which a starting member waits to be connected to the
  /// others. They try to reconnect only now and then.
  private static final int CONNECTING_TIMEOUTS = 2;

  private final MemberConfig config;
  private final Replica replica;
  private final PeerHashes hashes;
  private final Lifetime lifetime;

  /// @param hashes compares this member's keys with those of the others
  StartChecks(MemberConfig config, Replica replica, PeerHashes hashes, Lifetime lifetime) {
    this.config = config;
    this.replica = replica;
    this.hashes = hashes;
    this.lifetime = lifetime;
  }

  /// Refuses to start from a copy of a running member's data directory. The copy would take that
  /// member's place among its peers, and the two would contradict each other's votes and
  /// acknowledgements.
  ///
  /// @throws StartFailure if another process answers as this member at its peer URLs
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
              + " is running already at "
              + twin.get()
              + "; a copy of its data directory must not be started");
    }
  }

  /// Refuses to serve data that differ from those of the peers. A member that starts for the first
  /// time has nothing to compare.
  ///
  /// @throws StartFailure if a peer has other data at the same revision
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

  /// Waits until all other members are connected, for [#CONNECTING_TIMEOUTS] election timeouts at
  /// most.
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
