package io.kvorum.replica.maintenance;

import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.CommandTraits.BlockedBy;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.kv.TxnPath;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.QuotaAlarm;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.Alarms.Alarm;
import io.kvorum.replica.state.ClusterMetaKey;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Activates, deactivates and lists alarms (spec/api.md §3.6), and rejects the commands that an
/// active alarm blocks.
///
/// Confined to the `apply` thread.
public final class AlarmCommands {
  /// As in etcd, a client can raise an alarm for any member ID.
  private static final int MAX_ALARMS_PER_TYPE = 256;

  private Alarms alarms;

  public AlarmCommands(Alarms initial) {
    this.alarms = initial;
  }

  public Alarms alarms() {
    return alarms;
  }

  public ApplyResult execute(AlarmRequest request, ApplyContext applyContext) {
    if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE && exceedsLimit(request)) {
      return new ApplyResult.Rejected(new Rejection.TooManyAlarms());
    }
    List<AlarmMember> members =
        switch (request.getAction()) {
          case GET -> list(request.getAlarm());
          case ACTIVATE -> activate(request, applyContext);
          case DEACTIVATE -> deactivate(request, applyContext);
          case UNRECOGNIZED -> List.of();
        };
    return new ApplyResult.Applied(
        AlarmResponse.newBuilder().addAllAlarms(members).build(),
        applyContext.batch().currentRevision());
  }

  /// Raises or clears the alarm for a member's quota, unless a client has raised the same alarm
  /// (decision 11). The response lists the alarm if the command had an effect.
  public ApplyResult execute(QuotaAlarm command, ApplyContext applyContext) {
    Alarm alarm = new Alarm(new MemberId(command.getMemberId()), AlarmType.NOSPACE);
    OptionalLong raisedIndex = alarms.raisedIndex(alarm);
    AlarmResponse.Builder response = AlarmResponse.newBuilder();
    if (command.hasClearIndex()) {
      if (raisedIndex.equals(OptionalLong.of(command.getClearIndex()))) {
        store(alarms.without(alarm), applyContext);
        response.addAlarms(alarm.toProto());
      }
    } else if (!alarms.contains(alarm) || raisedIndex.isPresent()) {
      store(alarms.with(alarm, OptionalLong.of(applyContext.entry().index())), applyContext);
      response.addAlarms(alarm.toProto());
    }
    return new ApplyResult.Applied(response.build(), applyContext.batch().currentRevision());
  }

  /// Returns a rejection if an active alarm blocks the command. CORRUPT takes precedence over
  /// NOSPACE.
  public Optional<Rejection> check(LogCommand command) {
    if (alarms.isEmpty() || isLastResort(command)) {
      return Optional.empty();
    }
    BlockedBy blockedBy = CommandTraits.of(command.getCommandCase()).blockedBy();
    if (blockedBy != BlockedBy.NO_ALARM && alarms.isActive(AlarmType.CORRUPT)) {
      return Optional.of(new Rejection.Corrupt());
    }
    if (blockedBy == BlockedBy.ANY_ALARM
        && alarms.isActive(AlarmType.NOSPACE)
        && (!command.hasTxn()
            || TxnPath.containsOperation(command.getTxn(), RequestOp::hasRequestPut))) {
      return Optional.of(new Rejection.NoSpace());
    }
    return Optional.empty();
  }

  /// An alarm must not keep a standby's source fenced, or prevent a recovery from its loss.
  private static boolean isLastResort(LogCommand command) {
    PromoteRequest.Action action = command.getPromotion().getAction();
    return action == PromoteRequest.Action.ABORT || action == PromoteRequest.Action.FORCE;
  }

  private boolean exceedsLimit(AlarmRequest request) {
    List<AlarmMember> active = alarms.ofType(request.getAlarm());
    return active.size() >= MAX_ALARMS_PER_TYPE
        && active.stream().noneMatch(alarm -> alarm.getMemberID() == request.getMemberID());
  }

  private List<AlarmMember> list(AlarmType type) {
    return type == AlarmType.NONE ? alarms.all() : alarms.ofType(type);
  }

  private List<AlarmMember> activate(AlarmRequest request, ApplyContext applyContext) {
    AlarmType type = request.getAlarm();
    if (type == AlarmType.NONE || type == AlarmType.UNRECOGNIZED) {
      return List.of();
    }
    Alarm alarm = new Alarm(new MemberId(request.getMemberID()), type);
    if (!alarms.contains(alarm) || alarms.raisedIndex(alarm).isPresent()) {
      store(alarms.with(alarm, OptionalLong.empty()), applyContext);
    }
    return List.of(alarm.toProto());
  }

  private List<AlarmMember> deactivate(AlarmRequest request, ApplyContext applyContext) {
    if (request.getAlarm() == AlarmType.UNRECOGNIZED) {
      return List.of();
    }
    Alarm alarm = new Alarm(new MemberId(request.getMemberID()), request.getAlarm());
    if (!alarms.contains(alarm)) {
      return List.of();
    }
    store(alarms.without(alarm), applyContext);
    return List.of(alarm.toProto());
  }

  private void store(Alarms updated, ApplyContext applyContext) {
    alarms = updated;
    applyContext.batch().putMeta(ClusterMetaKey.ALARMS.key(), updated.encode());
  }
}
