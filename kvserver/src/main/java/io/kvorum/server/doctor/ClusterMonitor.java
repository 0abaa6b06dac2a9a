package io.kvorum.server.doctor;

import static io.kvorum.server.config.Settings.RESERVE_DISK_SPACE;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.AutomaticActions.Kind;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.config.MemberConfig;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Polls the members for brief health reports, publishes the failure tolerance, and carries out the
/// [DiskSpacePolicy] (decision 57).
///
/// [#tick] runs on the `clock` thread. The queries are thread-safe.
public final class ClusterMonitor {
  private static final Logger log = LoggerFactory.getLogger(ClusterMonitor.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final MemberId self;
  private final boolean reservesDiskSpace;
  private final HealthReporter reporter;
  private final HealthRecorder recorder;
  private final LeadershipTransferManager transfers;
  private @Nullable CompletableFuture<ClusterReport> pending;
  private long nextPollNanos;
  private DiskSpacePolicy policy;
  private volatile @Nullable QuorumCheck quorum; // null until the first poll completes
  private volatile boolean hasClockDrift;

  public ClusterMonitor(
      MemberConfig config,
      MemberId self,
      HealthReporter reporter,
      HealthRecorder recorder,
      LeadershipTransferManager transfers) {
    this.self = self;
    this.reservesDiskSpace = config.get(RESERVE_DISK_SPACE);
    this.reporter = reporter;
    this.recorder = recorder;
    this.transfers = transfers;
    this.nextPollNanos = recorder.startNanos();
    this.policy = DiskSpacePolicy.initial(recorder.startNanos());
  }

  /// Called a few times per second.
  public void tick(long nowNanos) {
    if (pending != null && pending.isDone()) {
      ClusterReport cluster = pending.join();
      pending = null;
      quorum = new QuorumCheck(cluster);
      hasClockDrift = ClockCheck.hasDrift(cluster, self.value());
      if (reservesDiskSpace) {
        act(policy.next(cluster, self.value(), nowNanos));
      }
    }
    if (pending == null && nowNanos - nextPollNanos >= 0) {
      nextPollNanos = nowNanos + POLL_INTERVAL.toNanos();
      pending = reporter.collectBrief();
    }
  }

  private void act(DiskSpacePolicy next) {
    recorder.recordRejectsGrowth(next.rejectsGrowth());
    if (next.rejectsGrowth() && !policy.rejectsGrowth()) {
      recorder
          .actions()
          .record(
              Kind.DISK_FULL_REJECT,
              "began to reject puts, because too few voting members had disk space");
    } else if (policy.rejectsGrowth() && !next.rejectsGrowth()) {
      recorder
          .actions()
          .record(Kind.DISK_FULL_RESUME, "resumed accepting puts, because a quorum had disk space");
    }
    next.transferee().ifPresent(this::transferLeadership);
    policy = next;
  }

  private void transferLeadership(HealthReport target) {
    String name = ClusterReport.name(target);
    var unused =
        transfers
            .transferTo(new MemberId(target.getHealth().getMember().getId()))
            .thenAccept(outcome -> onTransferFinished(name, outcome));
  }

  private void onTransferFinished(String transferee, LeadershipTransferManager.Outcome outcome) {
    if (outcome == LeadershipTransferManager.Outcome.SUCCEEDED) {
      recorder
          .actions()
          .record(
              Kind.DISK_FULL_TRANSFER,
              "transferred leadership to " + transferee + ", because its own disk was nearly full");
    } else {
      log.atWarn()
          .addKeyValue("transferee", transferee)
          .addKeyValue("outcome", outcome)
          .log("failed to transfer leadership to a member with disk space");
    }
  }

  /// Returns how many more voters can fail, as the Doctor call on this member would. Empty until
  /// the first poll completes.
  public OptionalInt failureTolerance() {
    QuorumCheck latest = quorum;
    return latest == null ? OptionalInt.empty() : OptionalInt.of(latest.failureTolerance());
  }

  /// Returns the number of voters that the failure tolerance refers to.
  public OptionalInt voters() {
    QuorumCheck latest = quorum;
    return latest == null ? OptionalInt.empty() : OptionalInt.of(latest.voters());
  }

  /// Returns whether this member's clock disagreed with those of its peers at the latest poll.
  public boolean hasClockDrift() {
    return hasClockDrift;
  }

  /// Returns whether requests that count against the quota must be rejected.
  public boolean rejectsGrowth() {
    return recorder.rejectsGrowth();
  }
}
