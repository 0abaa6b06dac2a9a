package io.kvorum.server.health;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.server.config.KvorumSettings;
import io.kvorum.server.config.MemberConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Carries out the [LeadershipPolicy].
///
/// [#onReports] runs on the `clock` thread. [#rank] is thread-safe.
public final class LeadershipGuard {
  private static final Logger log = LoggerFactory.getLogger(LeadershipGuard.class);

  private final LeadershipTransferManager transfers;
  private final AutomaticActions actions;
  private final LeadershipPolicy policy;

  public LeadershipGuard(
      MemberConfig config,
      MemberId self,
      LeadershipTransferManager transfers,
      AutomaticActions actions,
      long nowNanos) {
    this.transfers = transfers;
    this.actions = actions;
    this.policy =
        new LeadershipPolicy(self.value(), config.get(KvorumSettings.RESERVE_DISK_SPACE), nowNanos);
  }

  public void onReports(ClusterReport cluster, long nowNanos) {
    policy.next(Voters.of(cluster), transfers.isPending(), nowNanos).ifPresent(this::start);
  }

  /// Ranks a voter as the successor of this member when it stops. Higher is better.
  public int rank(MemberId voter) {
    return policy.rank(voter.value());
  }

  private void start(LeadershipPolicy.Transfer transfer) {
    log.atInfo()
        .addKeyValue("transferee", transfer.target().getName())
        .addKeyValue("action", transfer.kind().label())
        .log("transferring leadership");
    var unused =
        transfers
            .transferTo(new MemberId(transfer.target().getId()))
            .thenAccept(outcome -> onFinished(transfer, outcome));
  }

  private void onFinished(
      LeadershipPolicy.Transfer transfer, LeadershipTransferManager.Outcome outcome) {
    String transferee = transfer.target().getName();
    if (outcome == LeadershipTransferManager.Outcome.SUCCEEDED) {
      actions.record(
          transfer.kind(), "transferred leadership to " + transferee + ", " + transfer.reason());
    } else {
      log.atWarn()
          .addKeyValue("transferee", transferee)
          .addKeyValue("action", transfer.kind().label())
          .addKeyValue("outcome", outcome)
          .log("failed to transfer leadership");
    }
  }
}
