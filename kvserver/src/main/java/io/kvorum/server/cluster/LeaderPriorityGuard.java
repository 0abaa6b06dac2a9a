package io.kvorum.server.cluster;

import io.kvorum.proto.admin.MemberRef;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.server.rpc.DiskSpaceGuard.Voters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Carries out the [LeaderPriorityPolicy] (decision 70).
///
/// [#onReports] runs on the `clock` thread. [#rank] is thread-safe.
public final class LeaderPriorityGuard {
  private static final Logger log = LoggerFactory.getLogger(LeaderPriorityGuard.class);

  private final MemberId self;
  private final LeadershipTransferManager transfers;
  private final AutomaticActions actions;
  private volatile LeaderPriorityPolicy policy = LeaderPriorityPolicy.INITIAL;

  public LeaderPriorityGuard(
      MemberId self, LeadershipTransferManager transfers, AutomaticActions actions) {
    this.self = self;
    this.transfers = transfers;
    this.actions = actions;
  }

  public void onReports(Voters voters, long nowNanos) {
    LeaderPriorityPolicy next = policy.next(voters, self.value(), transfers.isPending(), nowNanos);
    policy = next;
    next.transferee().ifPresent(target -> transferLeadership(target.getHealth().getMember()));
  }

  /// Ranks a voter as the successor of this member when it stops. Higher is better.
  public int rank(MemberId voter) {
    return policy.rank(voter.value());
  }

  private void transferLeadership(MemberRef target) {
    log.atInfo()
        .addKeyValue("transferee", target.getName())
        .log("transferring leadership to a member with a higher priority");
    var unused =
        transfers
            .transferTo(new MemberId(target.getId()))
            .thenAccept(outcome -> onTransferFinished(target.getName(), outcome));
  }

  private void onTransferFinished(String transferee, LeadershipTransferManager.Outcome outcome) {
    if (outcome == LeadershipTransferManager.Outcome.SUCCEEDED) {
      actions.record(
          AutomaticActions.Kind.PRIORITY_TRANSFER,
          "transferred leadership to " + transferee + ", which has a higher priority");
    } else {
      log.atWarn()
          .addKeyValue("transferee", transferee)
          .addKeyValue("outcome", outcome)
          .log("failed to transfer leadership to a member with a higher priority");
    }
  }
}
