package io.kvorum.standby;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.proto.standby.StandbyStatus.Progress;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery.ClientConfig;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.feature.TaskScope;
import io.kvorum.server.member.StartupException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Connects the standby feature to a member. At startup, it turns a new cluster with `--standby-of`
/// into a standby, and starts the [StandbyAgent]. It also provides the status for RPCs, metrics,
/// and health reports. On a cluster that is not a standby, it starts nothing. Thread-safe.
final class Standby implements MemberExtension {
  /// The minimum time between two downloads of a snapshot for the same purpose. A snapshot has the
  /// source's whole store, so a standby that keeps failing must not request them back to back. A
  /// much longer pause would delay changes to users, which also arrive in snapshots.
  private static final Duration MIN_DOWNLOAD_PAUSE = Duration.ofSeconds(5);

  /// How often a follower asks whether the leader follows the source, and so about how much longer
  /// than the leader it serves linearizable reads.
  private static final Duration LEADER_POLL_INTERVAL = Duration.ofMillis(500);

  static final String OUTDATED_USERS =
      "the standby lacks the current users of its source; see 'kvorum ctl doctor'";

  private final MemberContext context;
  private final Replication replication;
  private final Optional<ClientConfig> source;
  private final boolean isConfigured;
  private final StandbyLimits limits;

  // These are kept here so that they survive a restart of the agent. Otherwise, an agent that keeps
  // failing would reset the reported lag, and skip the pauses between downloads.
  private final LagTracker lag;
  private final DutyCycle keyDownloads;
  private final DutyCycle authDownloads;

  private final PeerBroadcaster.Broadcast<StandbyRequest, StandbyStatus> statuses;
  private final DutyCycle leaderPolls;

  /// The latest progress that a leader has reported to this member.
  private volatile Progress reportedProgress = Progress.getDefaultInstance();

  /// The parts of a member that the standby uses to propose steps, and to read their results.
  ///
  /// @param cluster supplies the cluster state as of the last applied batch
  record Replication(
      ProposalTracker proposals,
      Supplier<ClusterState> cluster,
      BooleanSupplier isLeader,
      BooleanSupplier lacksDiskSpace) {}

  Standby(MemberContext context, Optional<ClientConfig> source, StandbyLimits limits) {
    MemberContext.ReplicatedLog log = context.log();
    LongSupplier nanoClock = context.pipeline().nanoClock();
    this.context = context;
    this.replication =
        new Replication(log.proposals(), log::clusterState, log::isLeader, context::lacksDiskSpace);
    this.isConfigured = source.isPresent();
    this.source = source;
    this.limits = limits;
    this.lag = new LagTracker(nanoClock);
    this.keyDownloads = new DutyCycle(MIN_DOWNLOAD_PAUSE, nanoClock);
    this.authDownloads = new DutyCycle(MIN_DOWNLOAD_PAUSE, nanoClock);
    this.leaderPolls = new DutyCycle(LEADER_POLL_INTERVAL, nanoClock);
    this.statuses =
        log.broadcaster()
            .register(
                "StandbyStatus",
                StandbyRequest.parser(),
                StandbyStatus.parser(),
                request -> completedFuture(status()));
  }

  private void startAgent(TaskScope scope) {
    MemberConfig config = context.config();
    MemberStorage storage = context.storage();
    LongSupplier nanoClock = context.pipeline().nanoClock();
    var environment =
        new StandbyAgent.Environment(
            storage.store(),
            storage.identity().clusterId(),
            config.get(StandbyFeature.STANDBY_AUTO_RESYNC),
            storage.tempDirectory(),
            limits,
            Capacity.of(config),
            lag,
            keyDownloads,
            authDownloads,
            new WatchPolicy(),
            new VerificationSchedule(storage.store(), limits, nanoClock),
            nanoClock);
    scope
        .executor()
        .execute(
            new StandbyAgent(
                replication,
                source,
                environment,
                scope.threads("source"),
                () -> leaderPolls.runIfDue(this::askLeader)));
  }

  private void askLeader() {
    var unused =
        statuses
            .callAll(StandbyRequest.getDefaultInstance())
            .thenAccept(members ->
                members.stream()
                    .flatMap(member -> member.response().stream())
                    .filter(StandbyStatus::hasProgress)
                    .findFirst()
                    .ifPresent(leader -> reportedProgress = leader.getProgress()));
  }

  @Override
  public List<BindableService> services() {
    return List.of(() -> StandbyGrpc.bindService(new StandbyService(context.pipeline(), this)));
  }

  @Override
  public List<ServerInterceptor> interceptors() {
    return List.of(new StandbyGate(context.pipeline(), this));
  }

  @Override
  public void addHealth(HealthReport.Builder report) {
    report.setStandby(status());
  }

  @Override
  public Optional<String> unavailability() {
    if (lacksUsers()) {
      return Optional.of("the standby has not copied its source yet; see 'kvorum ctl doctor'");
    }
    return hasOutdatedUsers() ? Optional.of(OUTDATED_USERS) : Optional.empty();
  }

  @Override
  public void prepare() throws StartupException {
    try {
      if (!begin()) {
        throw new StartupException(
            "--standby-of: this cluster has data of its own; a standby starts from empty data"
                + " directories");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while becoming a standby", e);
    }
  }

  /// Makes the cluster a standby if it is configured as one and has never been one. The member must
  /// have caught up, and must not serve clients before this has returned true.
  ///
  /// @return false if the cluster has data of its own
  private boolean begin() throws InterruptedException {
    while (isConfigured && replication.cluster().get().standby().isEmpty()) {
      var begin = StandbyStep.newBuilder().setBegin(true);
      try {
        var command = LogCommand.newBuilder().setStandbyStep(begin);
        if (replication.proposals().propose("become a standby", command).get()
            instanceof ApplyResult.Rejected) {
          return false;
        }
      } catch (ExecutionException e) {
        Thread.sleep(StepProposer.POLL_INTERVAL); // the tracker has logged why
      }
    }
    return true;
  }

  /// Starts following the source whenever this member leads.
  @Override
  public void start() {
    if (replication.cluster().get().isStandby()) {
      StandbyMetrics.register(context.meters(), this);
      context.supervisor().start(this::startAgent);
    }
  }

  /// Returns whether the cluster is a standby, or about to become one, that has not copied its
  /// source's users yet. It cannot authorize anyone until then. A snapshot is entered in the record
  /// only after its users have been copied.
  boolean lacksUsers() {
    Optional<StandbyRecord> record = replication.cluster().get().standby();
    return record.isPresent() ? !record.get().hasSnapshot() : isConfigured;
  }

  /// Returns whether the cluster is a standby that must refuse clients because of [OutdatedUsers].
  boolean hasOutdatedUsers() {
    return replication.cluster().get().isStandby()
        && OutdatedUsers.isMarked(context.storage().store());
  }

  /// Returns whether the cluster is a standby that has stopped following, for good or until it has
  /// overcome a problem. Its keys can then be arbitrarily old. A drained standby needs nothing more
  /// from its source, and its clients are already arriving.
  boolean isStale() {
    Phase phase = phase();
    return phase == Phase.STOPPED
        || ((phase == Phase.FOLLOWING || phase == Phase.FENCING)
            && !leaderProgress().getProblem().isEmpty());
  }

  /// Returns whether the source is unreachable, or no longer has the standby's history.
  boolean hasLostSource() {
    return phase() == Phase.STOPPED || leaderProgress().getUnreachable();
  }

  private Phase phase() {
    return replication.cluster().get().standby().map(StandbyRecord::getPhase).orElse(Phase.NONE);
  }

  private Progress leaderProgress() {
    return replication.isLeader().getAsBoolean()
        ? lag.progress(context.storage().store().currentRevision())
        : reportedProgress;
  }

  /// Returns the status as this member knows it. Only the leader's includes the lag, and any
  /// problem with the source.
  StandbyStatus status() {
    Optional<StandbyRecord> record = replication.cluster().get().standby();
    long revision = context.storage().store().currentRevision();
    if (record.isEmpty()) {
      return StandbyStatus.getDefaultInstance();
    }
    StandbyStatus.Builder status = toStatus(record.get(), revision);
    if (replication.cluster().get().isStandby() && replication.isLeader().getAsBoolean()) {
      status.setProgress(lag.progress(revision));
    }
    return status.build();
  }

  /// Converts the record to the status that clients see. The phase `COPYING` exists only in the
  /// status: it stands for `FOLLOWING` without a complete copy.
  static StandbyStatus.Builder toStatus(StandbyRecord record, long revision) {
    boolean isCopying =
        record.getPhase() == Phase.FOLLOWING && (!record.getHasCopy() || record.hasLoad());
    StandbyStatus.Builder status = StandbyStatus.newBuilder();
    if (record.hasPromotion()) {
      status.setPromotion(record.getPromotion());
    }
    return status
        .setPhase(isCopying ? Phase.COPYING : record.getPhase())
        .setSourceClusterId(record.getSnapshot().getClusterId())
        .setRevision(revision)
        .setVerifiedRevision(record.getVerifiedRevision())
        .setVerifiedTimeMillis(record.getVerifiedTimeMillis())
        .setVerificationPending(
            record.getRequestedVerifications() > record.getCompletedVerifications())
        .setVerificationError(record.getVerificationError())
        .setComparison(record.getComparison())
        .setUsersFrozen(record.getUsersFrozen())
        .setAttempt(record.getAttempt())
        .setSourceFenced(record.getSourceFenced())
        .setStopReason(record.getStopReason());
  }

  /// Stops following, so that the store has its last revision before an archive is flushed.
  @Override
  public void stop() {
    context.supervisor().stop();
  }
}
