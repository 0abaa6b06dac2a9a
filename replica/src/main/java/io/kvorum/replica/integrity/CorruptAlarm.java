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

  /// What an operator should do about the alarm.
  public static final String REMEDY =
      "Start any members that are down, so that a majority can repair the one that differs."
          + " Remove any that cannot be started, so that the rest still have a quorum after the next step."
          + " If the alarm returns or they cannot catch up, compare the members with `kvorum ctl endpoint hashkv --cluster`,"
          + " and remove the wrong one while it is running. A member that has logged `state is an unconfirmed copy` since the members last agreed only repeats its source's hash, so do not count it. Then run `kvorum ctl alarm disarm`."
          + " Without a quorum, stop all members and start a correct one with --force-new-cluster.";

  private static final Logger log = LoggerFactory.getLogger(CorruptAlarm.class);

  private final Supplier<ClusterState> cluster;
  private final ProposalTracker proposalTracker;

  /// @param cluster supplies the cluster state as of the last applied batch
  public CorruptAlarm(Supplier<ClusterState> cluster, ProposalTracker proposalTracker) {
    this.cluster = cluster;
    this.proposalTracker = proposalTracker;
  }

  boolean isAnyActive() {
    return cluster.get().alarms().isActive(AlarmType.CORRUPT);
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
