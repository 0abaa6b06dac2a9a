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

/// Blocks the source's writes during a promotion. etcd has no call for that, so the fence is a
/// CORRUPT alarm, which is durable, and stops every change to keys and leases, including expiry.
///
/// The danger is a delayed request. Suppose that attempt 1 is aborted, and its request to disarm
/// the alarm is held up in the network while attempt 2 fences the source and commits. If both
/// attempts used the same alarm, that request would let the source accept writes alongside the
/// promoted standby. An alarm is identified by a member ID, which need not be that of a real
/// member, so each attempt raises its own, under a random *fence ID*. The standby disarms only the
/// IDs of attempts that have ended.
///
/// An attempt raises its alarm only once. If the alarm disappears, the source may have accepted
/// writes, or an operator may want it to, so the attempt ends.
///
/// @param haveUsersChanged whether auth is enabled, and the source's users or roles differ from the
///   standby's. etcd 3.5 lets anyone change them during the alarm, so such a change is not trusted
record SourceFence(SourceCluster source, BooleanSupplier haveUsersChanged) {
  /// Begins the attempt, and raises its alarm. The fence ID is committed to the standby's log
  /// first, so that any later leader can find and disarm the alarm, even if this one crashes.
  void raise() {
    long id = FenceIds.next(new SecureRandom());
    report(StandbyStep.Fence.newBuilder().setState(State.RAISING).setId(id));
    var unused = source.call(source.client().maintenance().raise(alarm(id)));
  }

  /// Brings the source's alarms and the standby's record into agreement. It disarms the alarms of
  /// ended attempts, and then records that the source is no longer fenced, unless a promotion is in
  /// progress.
  ///
  /// @return a description of a CORRUPT alarm that this standby has not raised, if there is one
  /// @throws StallException if the current attempt's alarm is not in effect. That ends the attempt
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

  /// Proposes a step that records the state of the fence, which can change the standby's phase.
  void report(State state) {
    report(StandbyStep.Fence.newBuilder().setState(state));
  }

  private void report(StandbyStep.Fence.Builder fence) {
    StepProposer steps = source.steps();
    steps.propose(StandbyStep.newBuilder().setFence(fence.setAttempt(steps.attempt())));
  }
}
