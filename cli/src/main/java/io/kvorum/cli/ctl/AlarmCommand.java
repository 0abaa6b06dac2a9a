package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.client.core.MaintenanceClient;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.replica.standby.FenceIds;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(name = "alarm", description = "Manage alarms.")
record AlarmCommand(CommandContext context) {
  @Command(description = "List the active alarms.")
  void list() {
    context.print(context.client().maintenance().alarms());
  }

  @Command(description = "Disarm all alarms.")
  void disarm(
      @Option(
              names = "--fence",
              description = "Also lift the fence of a standby, which must not have been promoted.")
          boolean liftsFence) {
    MaintenanceClient maintenance = context.client().maintenance();
    AlarmResponse.Builder disarmed = AlarmResponse.newBuilder();
    for (AlarmMember alarm : await(maintenance.alarms()).getAlarmsList()) {
      if (FenceIds.isFence(alarm.getMemberID())
          && alarm.getAlarm() == AlarmType.CORRUPT
          && !liftsFence) {
        context.warn(
            "A standby has fenced this cluster, and may have taken its place. If it has not been promoted, add --fence.");
      } else {
        disarmed.addAllAlarms(await(maintenance.disarm(alarm)).getAlarmsList());
      }
    }
    context.printer().print(disarmed.build());
  }
}
