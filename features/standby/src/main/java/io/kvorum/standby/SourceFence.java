package io.kvorum.standby;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.command.StandbyStep.Fence.State;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.standby.FenceIds;
import io.kvorum.replica.standby.StandbyCommands;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// The CORRUPT alarm with which one attempt at a promotion blocks the source's writes.
///
/// The alarm's member ID is the attempt's fence ID. Only the alarms of ended attempts are ever
/// disarmed, so no request, however late, can lift the fence of an attempt that commits.
///
/// @param haveUsersChanged whether the source, with auth enabled, has other users than the standby
record SourceFence(SourceCluster source, BooleanSupplier haveUsersChanged) {
  /// Begins the attempt, and raises its alarm.
  void raise() {
    long id = FenceIds.next(new SecureRandom());
    report(StandbyStep.Fence.newBuilder().setState(State.RAISING).setId(id));
    var unused = source.call(source.client().maintenance().raise(alarm(id)));
  }

  /// Disarms the alarms of ended attempts. If the current attempt's is not in effect, this ends the
  /// attempt, and with it the session.
  ///
  /// @return a description of any CORRUPT alarm that is not this standby's
  @CanIgnoreReturnValue
  Optional<String> reconcile() {
    StandbyRecord record = source.steps().record();
    List<Long> own = record.getFenceIdsList();
    List<Long> active = source.corruptAlarms();
    boolean isPromoting = StandbyCommands.isPromoting(record.getPhase());
    if (isPromoting && !(active.contains(own.getLast()) && source.rejectsWrites())) {
      report(State.LOST);
      throw new StallException(
          "the source's alarm is gone or has no effect, which has ended the promotion");
    }
    for (long id : isPromoting ? own.subList(0, own.size() - 1) : own) {
      if (active.contains(id)) {
        var unused = source.call(source.client().maintenance().disarm(alarm(id)));
      }
    }
    if (record.getSourceFenced() && !isPromoting) {
      report(haveUsersChanged.getAsBoolean() ? State.LIFTED_WITH_CHANGED_USERS : State.LIFTED);
    }
    return active.stream().filter(id -> !own.contains(id)).findFirst().map(SourceFence::describe);
  }

  private static String describe(long alarmId) {
    return FenceIds.isFence(alarmId)
        ? "another standby has fenced the source, and may have taken its place; do not disarm the alarm"
        : "the source has a CORRUPT alarm for member %x".formatted(alarmId);
  }

  private static AlarmMember alarm(long memberId) {
    return AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).setMemberID(memberId).build();
  }

  /// Records what has become of the fence.
  void report(State state) {
    report(StandbyStep.Fence.newBuilder().setState(state));
  }

  private void report(StandbyStep.Fence.Builder fence) {
    StepProposer steps = source.steps();
    steps.propose(StandbyStep.newBuilder().setFence(fence.setAttempt(steps.attempt())));
  }
}
