package io.kvorum.server.standby;

import io.kvorum.common.Threads;
import io.kvorum.proto.admin.StandbyStatus;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.Settings;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// A member's part in a standby. On any other cluster, it does nothing. Thread-safe.
public final class Standby implements AutoCloseable {
  private static final Duration MIN_DOWNLOAD_PAUSE = Duration.ofSeconds(5);

  private final Replication member;
  private final boolean isConfigured;
  private final StandbyAgent.Environment environment;
  private final Thread thread;

  /// The parts of a member through which a standby writes.
  ///
  /// @param cluster supplies the cluster state as of the last applied batch
  public record Replication(
      ProposalTracker proposals,
      Supplier<ClusterState> cluster,
      BooleanSupplier isLeader,
      BooleanSupplier lacksDiskSpace) {}

  public Standby(
      MemberConfig config,
      MemberStorage storage,
      Replication member,
      StandbyLimits limits,
      LongSupplier nanoClock,
      Thread.UncaughtExceptionHandler onFailure) {
    this.member = member;
    this.isConfigured = config.standbySource().isPresent();
    this.environment =
        new StandbyAgent.Environment(
            storage.store(),
            storage.identity().clusterId(),
            config.get(Settings.STANDBY_AUTO_RESYNC),
            storage.tempDirectory(),
            limits,
            Capacity.of(config),
            new LagTracker(nanoClock),
            new DutyCycle(MIN_DOWNLOAD_PAUSE, nanoClock),
            new DutyCycle(MIN_DOWNLOAD_PAUSE, nanoClock),
            new WatchPolicy(),
            new VerificationSchedule(storage.store(), limits, nanoClock),
            nanoClock);
    this.thread =
        Threads.withHandler(Threads.factory("standby"), onFailure)
            .newThread(new StandbyAgent(member, config.standbySource(), environment));
  }

  /// Makes the cluster a standby if it is configured as one and has never been one. The member must
  /// have caught up, and must not serve clients before this has returned true.
  ///
  /// @return false if the cluster has data of its own
  public boolean begin() throws InterruptedException {
    while (isConfigured && member.cluster().get().standby().isEmpty()) {
      var begin = StandbyStep.newBuilder().setBegin(true);
      try {
        var command = LogCommand.newBuilder().setStandbyStep(begin);
        if (member.proposals().propose("become a standby", command).get()
            instanceof ApplyResult.Rejected) {
          return false;
        }
      } catch (ExecutionException e) {
        Thread.sleep(StepLog.POLL_INTERVAL); // the tracker has logged why
      }
    }
    return true;
  }

  /// Starts following the source whenever this member leads.
  public void start() {
    if (member.cluster().get().isStandby()) {
      thread.start();
    }
  }

  /// Returns whether the cluster is a standby, or about to become one, that has not copied its
  /// source's users yet. It cannot authorize anyone until then.
  public boolean lacksUsers() {
    Optional<StandbyRecord> record = member.cluster().get().standby();
    return record.isPresent() ? !record.get().hasSnapshot() : isConfigured;
  }

  /// Returns the status as this member knows it.
  public StandbyStatus status() {
    Optional<StandbyRecord> record = member.cluster().get().standby();
    long revision = environment.store().currentRevision();
    if (record.isEmpty()) {
      return StandbyStatus.getDefaultInstance();
    }
    StandbyStatus.Builder status = toStatus(record.get(), revision);
    if (member.cluster().get().isStandby() && member.isLeader().getAsBoolean()) {
      status.setProgress(environment.lag().progress(revision));
    }
    return status.build();
  }

  static StandbyStatus.Builder toStatus(StandbyRecord record, long revision) {
    boolean isCopying =
        record.getPhase() == StandbyStatus.Phase.FOLLOWING
            && (!record.getHasCopy() || record.hasLoad());
    return StandbyStatus.newBuilder()
        .setPhase(isCopying ? StandbyStatus.Phase.COPYING : record.getPhase())
        .setSourceClusterId(record.getSnapshot().getClusterId())
        .setRevision(revision)
        .setVerifiedRevision(record.getVerifiedRevision())
        .setVerifiedTimeMillis(record.getVerifiedTimeMillis())
        .setVerificationPending(
            record.getRequestedVerifications() > record.getCompletedVerifications())
        .setVerificationError(record.getVerificationError())
        .setAttempt(record.getAttempt())
        .setSourceFenced(record.getSourceFenced())
        .setStopReason(record.getStopReason());
  }

  /// Stops the thread, and waits until it no longer reads the store.
  @Override
  public void close() {
    thread.interrupt();
    Threads.joinUninterruptibly(thread);
  }
}
