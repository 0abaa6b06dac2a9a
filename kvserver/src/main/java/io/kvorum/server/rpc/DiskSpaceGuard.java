package io.kvorum.server.rpc;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.maintenance.AutomaticActions.Kind;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.replica.proto.peer.HealthReport;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Carries out the [DiskSpacePolicy] (decision 57): makes [WriteExecutor] reject puts unless a
/// quorum has disk space, and moves leadership away from a nearly full disk.
///
/// [#onReports] runs on the `clock` thread. [#rejectsGrowth] is thread-safe.
public final class DiskSpaceGuard {
  private static final Logger log = LoggerFactory.getLogger(DiskSpaceGuard.class);

  private final MemberId self;
  private final LeadershipTransferManager transfers;
  private final AutomaticActions actions;
  private volatile DiskSpacePolicy policy;

  /// The health reports of the voters that respond and whose disks are not stalled.
  ///
  /// @param quorum the number of voters that form a quorum
  /// @param isLagging whether a voter has yet to apply an entry that a healthy one would have
  ///   applied
  public record Voters(
      List<HealthReport> available, int quorum, Predicate<HealthReport> isLagging) {}

  public DiskSpaceGuard(
      MemberId self, LeadershipTransferManager transfers, AutomaticActions actions, long nowNanos) {
    this.self = self;
    this.transfers = transfers;
    this.actions = actions;
    this.policy = DiskSpacePolicy.initial(nowNanos);
  }

  /// Returns whether requests that count against the quota must be rejected.
  public boolean rejectsGrowth() {
    return policy.rejectsGrowth();
  }

  public void onReports(Voters voters, long nowNanos) {
    DiskSpacePolicy next = policy.next(voters, self.value(), nowNanos);
    if (next.rejectsGrowth() && !policy.rejectsGrowth()) {
      actions.record(
          Kind.DISK_FULL_REJECT,
          "began to reject puts, because too few voting members had disk space");
    } else if (policy.rejectsGrowth() && !next.rejectsGrowth()) {
      actions.record(
          Kind.DISK_FULL_RESUME, "resumed accepting puts, because a quorum had disk space");
    }
    next.transferee().ifPresent(this::transferLeadership);
    policy = next;
  }

  private void transferLeadership(HealthReport target) {
    String name = target.getHealth().getMember().getName();
    var unused =
        transfers
            .transferTo(new MemberId(target.getHealth().getMember().getId()))
            .thenAccept(outcome -> onTransferFinished(name, outcome));
  }

  private void onTransferFinished(String transferee, LeadershipTransferManager.Outcome outcome) {
    if (outcome == LeadershipTransferManager.Outcome.SUCCEEDED) {
      actions.record(
          Kind.DISK_FULL_TRANSFER,
          "transferred leadership to " + transferee + ", because its own disk was nearly full");
    } else {
      log.atWarn()
          .addKeyValue("transferee", transferee)
          .addKeyValue("outcome", outcome)
          .log("failed to transfer leadership to a member with disk space");
    }
  }
}
