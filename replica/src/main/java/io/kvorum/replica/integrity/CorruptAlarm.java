package io.kvorum.replica.integrity;

import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.state.ClusterState;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Raises the CORRUPT alarm for a member whose data has diverged. The alarm is replicated, and all
/// members reject writes until an operator disarms it. Thread-safe.
public final class CorruptAlarm {
  /// Stands in for the member if the members disagree and none has a majority.
  public static final MemberId ALL_MEMBERS = new MemberId(0);

  private static final Logger log = LoggerFactory.getLogger(CorruptAlarm.class);

  private final Supplier<ClusterState> cluster;
  private final ProposalTracker proposalTracker;

  /// @param cluster supplies the cluster state as of the last applied batch
  public CorruptAlarm(Supplier<ClusterState> cluster, ProposalTracker proposalTracker) {
    this.cluster = cluster;
    this.proposalTracker = proposalTracker;
  }

  public boolean isActive(MemberId member) {
    return cluster.get().alarms().isActive(member, AlarmType.CORRUPT);
  }

  /// Proposes the alarm unless it is already active. A failed proposal is not retried, because the
  /// next check raises the alarm again.
  public void raise(MemberId member) {
    if (isActive(member)) {
      return;
    }
    var unused =
        proposalTracker
            .propose(
                "raise CORRUPT alarm",
                LogCommand.newBuilder()
                    .setAlarm(
                        AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                            .setMemberID(member.value())
                            .setAlarm(AlarmType.CORRUPT)))
            .thenRun(
                () -> log.atError().addKeyValue("member-id", member).log("raised CORRUPT alarm"));
  }
}
