package io.kvorum.cli.help;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandMain;
import io.kvorum.cli.ctl.Ctl;
import io.kvorum.cli.output.Suggestions;
import io.kvorum.cli.snapshot.SnapshotCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Prints the program's usage, or a hint for an unknown command. The launcher passes `--`, followed
/// by the first argument of a command line that it has no other program for.
@Command(name = "kvorum")
public final class HelpCommand implements Callable<Integer> {
  private static final int USAGE_ERROR = 2;

  private static final String USAGE =
      """
      usage: kvorum <command> [flags]
             kvorum <flags>, which is short for 'kvorum server <flags>'

        server      run a member (etcd's flags; 'kvorum server --help' lists them)
        cluster N   run N members on this machine, to try Kvorum ('kvorum cluster --help')
        ctl COMMAND talk to a cluster with etcdctl's commands and flags ('kvorum ctl --help')
        console     serve a cluster's web console on this machine, with ctl's flags ('kvorum console --help')
        snapshot    save, check and restore backups, or revert to etcd ('kvorum snapshot --help')
        leave       remove the member on this machine from its cluster ('kvorum leave --help')
        promote     make a standby the primary ('kvorum promote --help')
        bench LOAD  measure any server that implements the etcd v3 API ('kvorum bench --help')
        train       create the startup cache, which makes every later start faster
        --version   print the version\
      """;

  private static final List<String> COMMANDS =
      List.of(
          "server",
          "cluster",
          "ctl",
          "console",
          "snapshot",
          "leave",
          "promote",
          "bench",
          "train",
          "version",
          "help");

  private static final Pattern QUOTED_NAME = Pattern.compile("'([\\w-]+)'");

  private final CommandContext context;

  @Parameters private String word = "";

  private HelpCommand(CommandContext context) {
    this.context = context;
  }

  public static void main(String[] arguments) {
    CommandMain.runAndExit(HelpCommand::commands, arguments);
  }

  static CommandLine commands(CommandContext context, List<String> arguments) {
    return new CommandLine(new HelpCommand(context));
  }

  @Override
  public Integer call() {
    switch (word) {
      case "-h", "-help", "--help", "help" -> {
        context.println(USAGE);
        return 0;
      }
      case "" -> context.warn(USAGE);
      default -> {
        context.warn("kvorum: unknown command \"" + word + "\"");
        suggestion().ifPresent(context::warn);
        context.warn("Run 'kvorum --help' for usage.");
      }
    }
    return USAGE_ERROR;
  }

  /// Suggests a command with the same or a similar name. Subcommands count too, because it is easy
  /// to leave out the `ctl` in `kvorum ctl doctor`.
  private Optional<String> suggestion() {
    Map<String, String> fullNames = new LinkedHashMap<>();
    COMMANDS.forEach(name -> fullNames.put(name, "kvorum " + name));
    for (CommandLine parent :
        List.of(Ctl.commands(context, List.of()), SnapshotCommand.commands(context, List.of()))) {
      for (String name : parent.getSubcommands().keySet()) {
        fullNames.putIfAbsent(name, parent.getCommandName() + " " + name);
      }
    }
    return Suggestions.didYouMean(word, fullNames.keySet())
        .map(QUOTED_NAME::matcher)
        .map(names -> names.replaceAll(name -> "'" + fullNames.get(name.group(1)) + "'"));
  }
}
