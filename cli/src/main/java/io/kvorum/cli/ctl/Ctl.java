package io.kvorum.cli.ctl;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandMain;
import io.kvorum.cli.mirror.MirrorCommand;
import io.kvorum.cli.snapshot.SaveCommand;
import java.util.List;
import java.util.Objects;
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

  /// Builds the command tree. Reflecting over every command takes longer than running one, so the
  /// tree holds only the requested command if the arguments name it unambiguously.
  static CommandLine commands(CommandContext context, List<String> arguments) {
    List<Object> allCommands =
        List.of(
            new GetCommand(context),
            new PutCommand(context),
            new DelCommand(context),
            new TransactionCommand(context),
            new CompactionCommand(context),
            new WatchCommand(context),
            new LeaseCommand(context),
            new LockCommand(context),
            new ElectCommand(context),
            new MemberCommand(context),
            new MoveLeaderCommand(context),
            new LeaveCommand(context),
            new EndpointCommand(context),
            new AlarmCommand(context),
            new DefragCommand(context),
            new SnapshotGroup(),
            new MirrorCommand(context),
            new AuthCommand(context),
            new UserCommand(context),
            new RoleCommand(context),
            new VersionCommand(context),
            new CompletionCommand());
    String requestedName =
        arguments.stream()
            .dropWhile(argument -> argument.startsWith("--") && argument.contains("="))
            .findFirst()
            .orElse("");
    List<Object> matches =
        allCommands.stream().filter(command -> commandName(command).equals(requestedName)).toList();
    boolean needsAll = matches.isEmpty() || matches.getFirst() instanceof CompletionCommand;

    CommandLine root = new CommandLine(new Ctl());
    for (Object command : needsAll ? allCommands : matches) {
      CommandLine subcommand = new CommandLine(command);
      if (command instanceof SnapshotGroup) {
        subcommand.addSubcommand(new SaveCommand(context));
      }
      root.addSubcommand(subcommand);
    }
    return root;
  }

  private static String commandName(Object command) {
    return Objects.requireNonNull(command.getClass().getAnnotation(Command.class)).name();
  }

  @Command(name = "snapshot", description = "Save a snapshot. See also 'kvorum snapshot'.")
  private static final class SnapshotGroup {}
}
