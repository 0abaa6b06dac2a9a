package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.ctl.HexIds.MemberIdConverter;
import io.kvorum.client.core.MaintenanceClient;
import io.kvorum.proto.etcd.StatusResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "move-leader",
    description = "Transfer leadership. --endpoints must include the current leader.")
final class MoveLeaderCommand implements Runnable {
  private final CommandContext context;

  @Parameters(paramLabel = "<id>", converter = MemberIdConverter.class)
  private long target;

  MoveLeaderCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    for (String endpoint : context.endpoints()) {
      MaintenanceClient maintenance = context.client(endpoint).maintenance();
      StatusResponse status = await(maintenance.status());
      if (status.getHeader().getMemberId() == status.getLeader()) {
        context.print(
            maintenance.moveLeader(target),
            "Leadership transferred from %x to %x".formatted(status.getLeader(), target));
        return;
      }
    }
    throw CommandException.badArguments("none of the endpoints is the leader");
  }
}
