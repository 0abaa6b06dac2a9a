package io.kvorum.cli.ctl;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandMain;
import io.kvorum.cli.mirror.MirrorCommand;
import io.kvorum.cli.snapshot.SaveCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ScopeType;

/// The entry point of `kvorum ctl`.
@Command(
    name = "kvorum ctl",
    scope = ScopeType.INHERIT,
    abbreviateSynopsis = true,
    sortOptions = false,
    usageHelpWidth = 100,
    description = "A command-line client with etcdctl's commands, flags and output.")
public final class Ctl {
  private Ctl() {}

  public static void main(String[] arguments) {
    CommandMain.runAndExit(Ctl::commands, arguments);
  }

  static CommandLine commands(CommandContext context) {
    return new CommandLine(new Ctl())
        .addSubcommand(new GetCommand(context))
        .addSubcommand(new PutCommand(context))
        .addSubcommand(new DelCommand(context))
        .addSubcommand(new TransactionCommand(context))
        .addSubcommand(new CompactionCommand(context))
        .addSubcommand(new WatchCommand(context))
        .addSubcommand(new LeaseCommand(context))
        .addSubcommand(new LockCommand(context))
        .addSubcommand(new ElectCommand(context))
        .addSubcommand(new MemberCommand(context))
        .addSubcommand(new MoveLeaderCommand(context))
        .addSubcommand(new LeaveCommand(context))
        .addSubcommand(new EndpointCommand(context))
        .addSubcommand(new AlarmCommand(context))
        .addSubcommand(new DefragCommand(context))
        .addSubcommand(new CommandLine(new SnapshotGroup()).addSubcommand(new SaveCommand(context)))
        .addSubcommand(new MirrorCommand(context))
        .addSubcommand(new AuthCommand(context))
        .addSubcommand(new UserCommand(context))
        .addSubcommand(new RoleCommand(context))
        .addSubcommand(new VersionCommand(context))
        .addSubcommand(new CompletionCommand());
  }

  @Command(name = "snapshot", description = "Save a snapshot. See also 'kvorum snapshot'.")
  private static final class SnapshotGroup {}
}
