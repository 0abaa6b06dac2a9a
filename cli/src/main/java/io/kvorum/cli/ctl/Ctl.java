package io.kvorum.cli.ctl;

import static java.util.stream.Collectors.toMap;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandMain;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.command.UsageHints;
import io.kvorum.cli.features.Features;
import io.kvorum.cli.snapshot.SaveCommand;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ScopeType;

/// The entry point of `kvorum ctl`.
@Command(
    name = "kvorum ctl",
    scope = ScopeType.INHERIT,
    abbreviateSynopsis = true,
    sortOptions = false,
    usageHelpWidth = 100,
    description = "A command-line client with etcdctl's commands, flags and output.")
public final class Ctl implements UsageHints {
  private Ctl() {}

  public static void main(String[] arguments) {
    CommandMain.runAndExit(Ctl::commands, arguments);
  }

  @Override
  public Map<String, String> hints() {
    return Map.of(
        "restore",
        "To restore keys in a running cluster, use 'kvorum ctl rollback'. To create a new cluster from a backup, use 'kvorum snapshot restore'.");
  }

  /// Builds the command tree. Reflecting over every command takes longer than running one, so the
  /// tree holds only the requested command if the arguments name it unambiguously.
  public static CommandLine commands(CommandContext context, List<String> arguments) {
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
            new AuthCommand(context),
            new UserCommand(context),
            new RoleCommand(context),
            new VersionCommand(context),
            new CompletionCommand(),
            new UsageCommand());

    CommandLine root = new CommandLine(new Ctl());
    for (Object command : candidates(context, allCommands, requestedName(arguments))) {
      CommandLine subcommand = new CommandLine(command);
      if (command instanceof SnapshotGroup) {
        subcommand.addSubcommand(new SaveCommand(context));
      }
      root.addSubcommand(subcommand);
    }
    return root;
  }

  /// Returns the first argument after the global options, or "" if there is none or help is
  /// requested.
  private static String requestedName(List<String> arguments) {
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      if (!argument.startsWith("-")) {
        return argument;
      }
      if (argument.contains("=")) {
        continue;
      }
      OptionSpec option = CommandRunner.globalOptions().get(argument);
      if (option != null) {
        if (option.usageHelp()) {
          break;
        }
        i += option.arity().min();
      }
    }
    return "";
  }

  /// Returns the commands needed to run `name`. Help and completion list them all. The features'
  /// commands are loaded only if necessary, and cannot be abbreviated, because etcdctl lacks them.
  private static List<Object> candidates(
      CommandContext context, List<Object> commands, String name) {
    if (name.isEmpty() || "help".startsWith(name) || "completion".startsWith(name)) {
      return Stream.concat(commands.stream(), Features.Commands.create(context).stream()).toList();
    }
    for (Object command : commands) {
      if (commandName(command).equals(name)) {
        return List.of(command);
      }
    }
    for (Object command : Features.Commands.create(context)) {
      if (commandName(command).equals(name)) {
        return List.of(command);
      }
    }
    return commands.stream().filter(command -> !(command instanceof LeaveCommand)).toList();
  }

  private static String commandName(Object command) {
    return Objects.requireNonNull(command.getClass().getAnnotation(Command.class)).name();
  }

  @Command(name = "snapshot", description = "Save a snapshot. See also 'kvorum snapshot'.")
  private static final class SnapshotGroup implements UsageHints {
    @Override
    public Map<String, String> hints() {
      return Stream.of("status", "restore", "list", "verify", "revert")
          .collect(toMap(name -> name, "Did you mean 'kvorum snapshot %s'?"::formatted));
    }
  }
}
