package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.AutoComplete;
import picocli.CommandLine;

/// `completion`: prints a script with which a shell completes commands and flags.
final class CompletionCommand {
  private static final String SHELL = "kvorum";

  private CompletionCommand() {}

  static Command command() {
    return new Command(
        "completion",
        "bash|zsh|fish",
        "Prints a completion script: source <(kvorum ctl completion bash)",
        List.of(),
        CompletionCommand::run);
  }

  private static void run(Invocation call) {
    List<String> words = call.given().words();
    String shell = words.size() == 1 ? words.get(0) : "";
    call.streams()
        .output()
        .append(
            switch (shell) {
              // The script for bash contains what zsh needs to run it.
              case "bash", "zsh" -> AutoComplete.bash(SHELL, new CommandLine(Help.tree(SHELL)));
              case "fish" -> fish();
              default ->
                  throw new Failure(Failure.FAILED, "completion needs one of bash, zsh and fish");
            });
  }

  private static String fish() {
    StringBuilder script = new StringBuilder("complete -c " + SHELL + " -f\n");
    line(script, "__fish_use_subcommand", "-a ctl");
    Set<String> firstWords = new LinkedHashSet<>();
    Commands.NAMES.forEach(name -> firstWords.add(name.split(" ", -1)[0]));
    String noneYet = "not __fish_seen_subcommand_from " + String.join(" ", firstWords);
    line(script, seen("ctl") + "; and " + noneYet, "-a '" + String.join(" ", firstWords) + "'");
    for (String name : Commands.NAMES) {
      Command command = Commands.named(name);
      List<String> conditions = new ArrayList<>(List.of(seen("ctl")));
      String[] words = name.split(" ", -1);
      conditions.add(seen(words[0]));
      if (words.length == 2) {
        line(script, String.join("; and ", conditions), "-a " + words[1]);
        conditions.add(seen(words[1]));
      }
      command.flags().forEach(flag -> flag(script, String.join("; and ", conditions), flag));
    }
    GlobalFlags.ALL.forEach(flag -> flag(script, seen("ctl"), flag));
    return script.toString();
  }

  private static String seen(String word) {
    return "__fish_seen_subcommand_from " + word;
  }

  private static void flag(StringBuilder script, String condition, Flag flag) {
    String letter = flag.letter() == 0 ? "" : " -s " + flag.letter();
    String value = flag.kind() == Flag.Kind.SWITCH ? "" : " -r";
    String purpose = flag.purpose().replace("'", "\\'");
    line(script, condition, "-l " + flag.name() + letter + value + " -d '" + purpose + "'");
  }

  private static void line(StringBuilder script, String condition, String completion) {
    script.append("complete -c " + SHELL + " -n '" + condition + "' " + completion + "\n");
  }
}
