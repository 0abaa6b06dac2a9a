package io.kvorum.replica.maintenance;

import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.CommandTraits.RefusedUnder;
import io.kvorum.replica.command.Execution;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.kv.TxnPath;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.Alarms.Alarm;
import io.kvorum.replica.state.StoredFact;
import java.util.List;
import java.util.Optional;

/// Activates, deactivates and lists alarms (spec/api.md §3.6), and rejects the commands that an
/// active alarm blocks.
///
/// Confined to the `apply` thread.
public final class AlarmCommands {
  private Alarms alarms;

  public AlarmCommands(Alarms initial) {
    this.alarms = initial;
  }

  public Alarms alarms() {
    return alarms;
  }

  public ApplyResult execute(AlarmRequest request, Execution execution) {
    List<AlarmMember> answer =
        switch (request.getAction()) {
          case GET -> list(request.getAlarm());
          case ACTIVATE -> activate(request, execution);
          case DEACTIVATE -> deactivate(request, execution);
          case UNRECOGNIZED -> List.of();
        };
    return new ApplyResult.Applied(
        AlarmResponse.newBuilder().addAllAlarms(answer).build(), execution.batch().head());
  }

  /// Returns a rejection if an active alarm blocks the command. CORRUPT takes precedence over
  /// NOSPACE.
  public Optional<Rejection> forbids(LogCommand command) {
    if (alarms.isEmpty()) {
      return Optional.empty();
    }
    RefusedUnder refused = CommandTraits.of(command.getCommandCase()).refusedUnder();
    if (refused != RefusedUnder.NO_ALARM && alarms.isRaised(AlarmType.CORRUPT)) {
      return Optional.of(new Rejection.Corrupt());
    }
    if (refused == RefusedUnder.ANY_ALARM
        && alarms.isRaised(AlarmType.NOSPACE)
        && (!command.hasTxn() || TxnPath.mayRun(command.getTxn(), RequestOp::hasRequestPut))) {
      return Optional.of(new Rejection.NoSpace());
    }
    return Optional.empty();
  }

  private List<AlarmMember> list(AlarmType type) {
    return type == AlarmType.NONE ? alarms.all() : alarms.ofType(type);
  }

  private List<AlarmMember> activate(AlarmRequest request, Execution execution) {
    AlarmType type = request.getAlarm();
    if (type == AlarmType.NONE || type == AlarmType.UNRECOGNIZED) {
      return List.of();
    }
    Alarm alarm = new Alarm(new MemberId(request.getMemberID()), type);
    if (!alarms.contains(alarm)) {
      store(alarms.with(alarm), execution);
    }
    return List.of(alarm.toApi());
  }

  private List<AlarmMember> deactivate(AlarmRequest request, Execution execution) {
    if (request.getAlarm() == AlarmType.UNRECOGNIZED) {
      return List.of();
    }
    Alarm alarm = new Alarm(new MemberId(request.getMemberID()), request.getAlarm());
    if (!alarms.contains(alarm)) {
      return List.of();
    }
    store(alarms.without(alarm), execution);
    return List.of(alarm.toApi());
  }

  private void store(Alarms changed, Execution execution) {
    alarms = changed;
    execution.batch().putMeta(StoredFact.ALARMS.key(), changed.encode());
  }
}
