package io.kvorum.cli.ctl;

import io.kvorum.client.Maintenance;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import java.util.List;

/// `alarm …`: lists and clears alarms.
final class AlarmCommands {
  private AlarmCommands() {}

  static Command list() {
    return new Command("alarm list", "", "Lists the alarms.", List.of(), AlarmCommands::list);
  }

  private static void list(Invocation call) {
    refuseWords(call, "alarm list command accepts no arguments");
    call.form().alarms(Invocation.await(call.client().maintenance().alarms()));
  }

  private static void refuseWords(Invocation call, String usage) {
    if (!call.given().words().isEmpty()) {
      throw Failure.badArguments(usage);
    }
  }

  static Command disarm() {
    return new Command("alarm disarm", "", "Clears all alarms.", List.of(), AlarmCommands::disarm);
  }

  private static void disarm(Invocation call) {
    refuseWords(call, "alarm disarm command accepts no arguments");
    Maintenance maintenance = call.client().maintenance();
    AlarmResponse.Builder disarmed = AlarmResponse.newBuilder();
    for (AlarmMember alarm : Invocation.await(maintenance.alarms()).getAlarmsList()) {
      disarmed.addAllAlarms(Invocation.await(maintenance.disarm(alarm)).getAlarmsList());
    }
    call.form().alarms(disarmed.build());
  }
}
