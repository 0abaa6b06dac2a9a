package io.kvorum.server.standby;

import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.standby.StandbyCommands;
import java.util.List;

/// The CORRUPT alarm with which one attempt at a promotion blocks the source's writes.
///
/// The alarm's member ID is the attempt's fence ID. Only the alarms of aborted attempts are ever
/// disarmed, so no request, however late, can lift the fence of an attempt that commits.
record SourceFence(SourceCluster source, long id) {
  /// Raises the alarm.
  ///
  /// @throws StallException if the source has another, which may be that of another standby
  void raise() {
    var unused = source.call(source.client().maintenance().raise(alarm(id)));
    for (long other : activeIds()) {
      if (other != id && !isAborted(other)) {
        throw new StallException(
            "the source has another CORRUPT alarm, for member %x; it is damaged, or another standby has fenced it"
                .formatted(other));
      }
    }
  }

  boolean isRaised() {
    return activeIds().contains(id);
  }

  /// Disarms the alarms of the aborted attempts.
  void liftAborted() {
    if ((id & StandbyCommands.ATTEMPT_MASK) != 0) {
      for (long other : activeIds()) {
        if (isAborted(other)) {
          var unused = source.call(source.client().maintenance().disarm(alarm(other)));
        }
      }
    }
  }

  private boolean isAborted(long other) {
    return (other & ~StandbyCommands.ATTEMPT_MASK) == (id & ~StandbyCommands.ATTEMPT_MASK)
        && other < id;
  }

  private List<Long> activeIds() {
    return source.call(source.client().maintenance().alarms()).getAlarmsList().stream()
        .filter(alarm -> alarm.getAlarm() == AlarmType.CORRUPT)
        .map(AlarmMember::getMemberID)
        .toList();
  }

  private static AlarmMember alarm(long memberId) {
    return AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).setMemberID(memberId).build();
  }

  /// Records what has become of the fence.
  void report(StandbyStep.Fence.State state) {
    var fence = StandbyStep.Fence.newBuilder().setId(id).setState(state);
    source.steps().propose(StandbyStep.newBuilder().setFence(fence));
  }
}
