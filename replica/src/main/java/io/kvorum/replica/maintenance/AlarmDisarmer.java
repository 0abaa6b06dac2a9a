package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.QuotaAlarm;
import io.kvorum.replica.state.ClusterState;
import java.util.function.Supplier;

/// Clears NOSPACE alarms according to a [DisarmPolicy], with one proposal at a time.
///
/// Confined to the thread that calls [#tick].
public final class AlarmDisarmer {

  private final MemberId self;
  private final DisarmPolicy policy;
  private final MvccStore store;
  private final Supplier<ClusterState> cluster;
  private final ProposalTracker proposalTracker;
  private final AutomaticActions actions;
  private volatile boolean inFlight; // cleared by the thread that completes the proposal

  /// @param quotaBytes this member's quota, or a negative value if it has none
  /// @param cluster supplies the cluster state as of the last applied batch
  public AlarmDisarmer(
      MemberId self,
      long quotaBytes,
      MvccStore store,
      Supplier<ClusterState> cluster,
      ProposalTracker proposalTracker,
      AutomaticActions actions) {
    this.self = self;
    this.policy = new DisarmPolicy(self, quotaBytes, store.compactedRevision());
    this.store = store;
    this.cluster = cluster;
    this.proposalTracker = proposalTracker;
    this.actions = actions;
  }

  /// Proposes to clear an alarm if that is due. Called about once per second.
  public void tick(long nowNanos, RoleKind role) {
    policy
        .next(nowNanos, cluster.get(), role, store.sizeBytes(), store.compactedRevision())
        .filter(due -> !inFlight)
        .ifPresent(this::propose);
  }

  private void propose(QuotaAlarm command) {
    inFlight = true;
    MemberId member = new MemberId(command.getMemberId());
    var unused =
        proposalTracker
            .propose("disarm NOSPACE alarm", LogCommand.newBuilder().setQuotaAlarm(command))
            .whenComplete((result, failure) -> {
              if (result instanceof ApplyResult.Applied applied
                  && applied.response() instanceof AlarmResponse cleared
                  && cleared.getAlarmsCount() > 0) {
                actions.record(AutomaticActions.Kind.NOSPACE_DISARM, describe(member));
              }
              inFlight = false;
            });
  }

  private String describe(MemberId member) {
    return member.equals(self)
        ? "disarmed its NOSPACE alarm, because the store has room again"
        : "disarmed the NOSPACE alarm of the removed member " + member;
  }
}
