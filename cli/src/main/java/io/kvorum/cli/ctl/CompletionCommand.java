package io.kvorum.cli.ctl;

import static java.util.stream.Collectors.joining;

import java.io.PrintWriter;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "completion",
    description = "Print a shell completion script: source <(kvorum ctl completion bash)")
final class CompletionCommand implements Runnable {
  private enum Shell {
    BASH,
    ZSH,
    FISH
  }

  @SuppressWarnings("NullAway.Init") // injected by picocli
  @Spec
  private CommandSpec spec;

  @Parameters(paramLabel = "bash|zsh|fish")
  private Shell shell = Shell.BASH;

  @Override
  public void run() {
    PrintWriter out = spec.commandLine().getOut();
    CommandSpec ctl = spec.parent().name("ctl");
    CommandSpec kvorum = CommandSpec.create().name("kvorum").addSubcommand("ctl", ctl);
    switch (shell) {
      // picocli's bash script also works in zsh.
      case BASH, ZSH -> out.print(AutoComplete.bash("kvorum", new CommandLine(kvorum)));
      case FISH -> {
        out.println("complete -c kvorum -f");
        printFish(out, kvorum, "true");
      }
    }
    out.flush();
  }

  /// Prints the completions for `command`, which apply when the fish expression `condition` holds.
  private static void printFish(PrintWriter out, CommandSpec command, String condition) {
    for (OptionSpec option : command.options()) {
      if (!option.inherited() && !option.hidden()) {
        String names =
            Stream.of(option.names())
                .map(name -> name.replaceFirst("^--", "-l ").replaceFirst("^-(.)$", "-s $1"))
                .collect(joining(" "));
        String description = option.description()[0].replace("'", "\\'");
        out.printf(
            "complete -c kvorum -n '%s' %s%s -d '%s'%n",
            condition, names, option.arity().max() > 0 ? " -r" : "", description);
      }
    }
    String subcommands = String.join(" ", command.subcommands().keySet());
    if (!subcommands.isEmpty()) {
      out.printf(
          "complete -c kvorum -n '%s; and not __fish_seen_subcommand_from %s' -a '%2$s'%n",
          condition, subcommands);
    }
    command
        .subcommands()
        .forEach((name, subcommand) ->
            printFish(
                out,
                subcommand.getCommandSpec(),
                condition + "; and __fish_seen_subcommand_from " + name));
  }
}
