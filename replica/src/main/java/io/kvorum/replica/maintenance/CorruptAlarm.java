package io.kvorum.replica.maintenance;

import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.state.ClusterState;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Raises the alarm CORRUPT for a member whose data differs. The alarm is replicated, and all
/// members refuse writes until an operator disarms it. Safe for any thread.
public final class CorruptAlarm {
  private static final Logger log = LoggerFactory.getLogger(CorruptAlarm.class);

  private final Supplier<ClusterState> cluster;
  private final Proposals proposals;

  /// @param cluster as of the last applied batch
  public CorruptAlarm(Supplier<ClusterState> cluster, Proposals proposals) {
    this.cluster = cluster;
    this.proposals = proposals;
  }

  /// Proposes the alarm, unless it is raised already. A proposal that fails is not repeated,
  /// because the next check raises the alarm again.
  void raise(MemberId suspect) {
    if (cluster.get().alarms().isRaised(suspect, AlarmType.CORRUPT)) {
      return;
    }
    proposals.submit(
        Requester.MEMBER,
        LogCommand.newBuilder()
            .setAlarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setMemberID(suspect.value())
                    .setAlarm(AlarmType.CORRUPT)),
        Runnable::run,
        new Proposals.Callback() {
          @Override
          public void applied(ApplyResult result) {
            log.atError().addKeyValue("member-id", suspect).log("raised the alarm CORRUPT");
          }

          @Override
          public void failed(ProposalFailure failure) {
            log.atWarn()
                .addKeyValue("member-id", suspect)
                .addKeyValue("reason", failure)
                .log("failed to raise the alarm CORRUPT");
          }
        });
  }
}
