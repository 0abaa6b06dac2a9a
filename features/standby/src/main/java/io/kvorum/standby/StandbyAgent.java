package io.kvorum.standby;

import io.grpc.Status;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.common.ErrorMessages;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.member.bootstrap.DiscoveryClientFactory;
import io.kvorum.standby.FollowSession.SessionEnd;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The body of the `standby` thread. While this member leads a standby, it runs one [FollowSession]
/// after another, each with a new client that prefers the next endpoint. It returns once the
/// standby has been promoted, or the thread is interrupted.
final class StandbyAgent implements Runnable {
  private static final Logger log = LoggerFactory.getLogger(StandbyAgent.class);

  /// The pause after a failed session, which doubles up to [#MAX_BACKOFF] while sessions keep
  /// failing. The maximum is low, because any pause after the source has recovered adds to the lag.
  private static final Duration MIN_BACKOFF = Duration.ofMillis(100);

  private static final Duration MAX_BACKOFF = MIN_BACKOFF.multipliedBy(16);

  private final Standby.Replication replication;
  private final Optional<Discovery.ClientConfig> source;
  private final Environment environment;
  private final ThreadFactory clientThreads;
  private final Runnable whileFollower;
  private Duration backoff = MIN_BACKOFF;
  private int sessions;

  /// The dependencies and state that all sessions share.
  ///
  /// @param clusterId the standby's own cluster ID
  /// @param autoResync whether a snapshot may replace a complete copy (`--standby-auto-resync`)
  /// @param keyDownloads limits how often a snapshot is downloaded to copy the keys
  /// @param authDownloads limits how often a snapshot is downloaded to copy only the users and
  ///   roles
  record Environment(
      MvccStore store,
      long clusterId,
      boolean autoResync,
      Path tempDirectory,
      StandbyLimits limits,
      Capacity capacity,
      LagTracker lag,
      DutyCycle keyDownloads,
      DutyCycle authDownloads,
      WatchPolicy watches,
      VerificationSchedule verification,
      LongSupplier nanoClock) {}

  /// @param whileFollower runs several times per second while another member leads
  StandbyAgent(
      Standby.Replication replication,
      Optional<Discovery.ClientConfig> source,
      Environment environment,
      ThreadFactory clientThreads,
      Runnable whileFollower) {
    this.replication = replication;
    this.source = source;
    this.environment = environment;
    this.clientThreads = clientThreads;
    this.whileFollower = whileFollower;
  }

  @Override
  public void run() {
    try {
      while (replication.cluster().get().isStandby()) {
        if (replication.isLeader().getAsBoolean()) {
          Thread.sleep(runSession());
        } else {
          environment.lag().reset();
          whileFollower.run();
          Thread.sleep(MIN_BACKOFF);
        }
      }
      log.atInfo().log("the standby has been promoted");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the member is stopping
    }
  }

  /// Runs a session, and returns how long to wait before the next.
  private Duration runSession() {
    StepProposer steps = new StepProposer(replication);
    try {
      try {
        SnapshotCopier.finishLoad(steps, environment.limits());
        StandbyRecord record = steps.record();
        // A stopped standby contacts its source only if it still has a fence to lift there.
        if (record.getPhase() == StandbyStatus.Phase.STOPPED && !record.getSourceFenced()) {
          return MIN_BACKOFF;
        }
        List<String> endpoints = nextEndpoints();
        try (SourceCluster cluster = new SourceCluster(connect(endpoints), steps);
            SourceMembers members = new SourceMembers(endpoints, it -> connect(List.of(it)))) {
          if (new FollowSession(environment, cluster, members).run() == SessionEnd.REOPEN_WATCH) {
            return StepProposer.POLL_INTERVAL;
          }
        }
      } catch (SourceMismatchException e) {
        steps.propose(StandbyStep.newBuilder().setStop(String.valueOf(e.getMessage())));
      } catch (RpcException e) {
        if (!OutdatedUsers.isDenial(e)) {
          throw e;
        }
        environment.lag().setUnreachable(false);
        OutdatedUsers.setMarked(true, environment.store(), steps);
        throw new StallException(
            "the source denies access (%s), so the standby refuses clients; restart its members with --standby-user or --standby-cert for a user with the root role"
                .formatted(ErrorMessages.of(e)));
      }
      log.atError()
          .addKeyValue("reason", steps.record().getStopReason())
          .log("the standby has stopped following its source, and keeps its data");
      return MAX_BACKOFF;
    } catch (CancellationException | RevisionOutOfRangeException e) {
      // Nothing is wrong with the source. The leader or the attempt has changed, the watch has to
      // be reopened, or a local read has lost its revision to a compaction.
      return StepProposer.POLL_INTERVAL;
    } catch (RpcException e) {
      environment
          .lag()
          .setUnreachable(
              e.code() == Status.Code.UNAVAILABLE || e.code() == Status.Code.DEADLINE_EXCEEDED);
      return onProblem("a call to the source has failed: " + ErrorMessages.of(e));
    } catch (StallException e) {
      return onProblem(String.valueOf(e.getMessage()));
    }
  }

  /// Reports why a session has failed, and returns the backoff. Only the first of a series of
  /// failures is logged.
  private Duration onProblem(String description) {
    if (environment.lag().onProblem(description)) {
      log.atWarn().addKeyValue("reason", description).log("cannot follow the source; retrying");
      backoff = MIN_BACKOFF;
    } else if (backoff.compareTo(MAX_BACKOFF) < 0) {
      backoff = backoff.multipliedBy(2);
    }
    return backoff;
  }

  /// Returns the source's endpoints, in the order in which the next session prefers them.
  private List<String> nextEndpoints() {
    Discovery.ClientConfig config =
        source.orElseThrow(() -> new StallException("its leader was started without --standby-of"));
    List<String> endpoints = new ArrayList<>(config.endpoints());
    Collections.rotate(endpoints, -sessions++);
    return endpoints;
  }

  private RpcClient connect(List<String> endpoints) {
    try {
      return DiscoveryClientFactory.create(
          source.orElseThrow().withEndpoints(endpoints),
          client ->
              client
                  .threadFactory(clientThreads)
                  .maxResponseBytes(environment.capacity().maxResponseBytes()));
    } catch (DataDirectoryException e) {
      throw new StallException(ErrorMessages.of(e));
    }
  }
}
