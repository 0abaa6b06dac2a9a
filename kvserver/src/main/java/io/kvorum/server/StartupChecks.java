package io.kvorum.server;

import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.GeneralSettings.FEATURE_GATES;
import static io.kvorum.server.config.GeneralSettings.HEARTBEAT_INTERVAL;

import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.integrity.Scrubber;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.member.bootstrap.Bootstrapper;
import io.kvorum.server.member.bootstrap.StartupProgressLogger;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Aborts a startup that would put the cluster's data at risk. The checks query the other members
/// or use the local membership.
final class StartupChecks {
  private static final Logger log = LoggerFactory.getLogger(StartupChecks.class);

  /// How many election timeouts a starting member waits for its peers to connect. Peers only retry
  /// periodically.
  private static final int MAX_ELECTION_TIMEOUTS = 2;

  private final MemberConfig config;
  private final Replica replica;

  StartupChecks(MemberConfig config, Replica replica) {
    this.config = config;
    this.replica = replica;
  }

  /// Rejects startup from a copy of a running member's data directory. The copy would impersonate
  /// that member, and the two would send conflicting votes and acknowledgments.
  ///
  /// @throws StartupException if another process responds as this member at its peer URLs
  void checkNotAlreadyRunning() throws StartupException {
    if (replica.storage().isFirstStart()
        && replica.storage().configuration().members().equals(Set.of(replica.self()))) {
      return; // a new single-member cluster has no peers to mislead
    }
    List<String> localUrls =
        replica.clusterState().membership().getMembersList().stream()
            .filter(member -> member.getId() == replica.self().value())
            .flatMap(member -> member.getPeerUrlsList().stream())
            .toList();
    Optional<String> duplicateUrl =
        Bootstrapper.findDuplicate(
            config, replica.self(), replica.storage().identity().clusterId(), localUrls);
    if (duplicateUrl.isPresent()) {
      throw new StartupException(
          "member "
              + replica.self()
              + " is already running at "
              + duplicateUrl.get()
              + "; a copy of its data directory must not be started");
    }
  }

  /// Returns whether the initial corruption check is on, and there is something to compare.
  boolean hasInitialCheck() {
    return config.get(FEATURE_GATES).isEnabled("InitialCorruptCheck")
        && !replica.storage().isFirstStart();
  }

  /// Runs the initial corruption check.
  ///
  /// @throws StartupException if the stored data has been altered, or a peer has another state
  void checkInitialHash(Scrubber scrubber) throws StartupException {
    StartupProgressLogger wait = StartupProgressLogger.begin("the initial corruption check");
    try (wait) {
      awaitConnections();
      log.atInfo()
          .addKeyValue("local-member-id", replica.self())
          .log("starting initial corruption check");
      Optional<String> inconsistency = scrubber.findInconsistency();
      if (inconsistency.isPresent()) {
        throw new StartupException(
            replica.self() + " found data inconsistency with peers: " + inconsistency.get());
      }
      log.info("passed the initial corruption check");
    } catch (IOException | StorageException | StoreOpenException | CancellationException e) {
      throw new StartupException(replica.self() + " failed to verify its data", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while comparing data with peers", e);
    }
  }

  /// Waits up to [#MAX_ELECTION_TIMEOUTS] election timeouts for all peers to connect.
  private void awaitConnections() throws InterruptedException {
    long pollMillis = config.get(HEARTBEAT_INTERVAL).toMillis();
    long timeoutMillis = MAX_ELECTION_TIMEOUTS * config.get(ELECTION_TIMEOUT).toMillis();
    for (long waitedMillis = 0;
        waitedMillis < timeoutMillis && !allPeersConnected();
        waitedMillis += pollMillis) {
      Thread.sleep(pollMillis);
    }
  }

  private boolean allPeersConnected() {
    return replica.clusterState().membership().getMembersList().stream()
        .map(member -> new MemberId(member.getId()))
        .allMatch(member ->
            member.equals(replica.self())
                || replica.peers().connections().uptime(member).isPresent());
  }
}
