package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.client.core.MaintenanceClient;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import picocli.CommandLine.Command;

@Command(name = "alarm", description = "Manage alarms.")
record AlarmCommand(CommandContext context) {
  @Command(description = "List the active alarms.")
  void list() {
    context.print(context.client().maintenance().alarms());
  }

  @Command(description = "Disarm all alarms.")
  void disarm() {
    MaintenanceClient maintenance = context.client().maintenance();
    AlarmResponse.Builder disarmed = AlarmResponse.newBuilder();
    for (AlarmMember alarm : await(maintenance.alarms()).getAlarmsList()) {
      disarmed.addAllAlarms(await(maintenance.disarm(alarm)).getAlarmsList());
    }
    context.printer().print(disarmed.build());
  }
}
