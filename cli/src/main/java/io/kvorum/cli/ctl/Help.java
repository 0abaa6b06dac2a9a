package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Describes the commands and flags to picocli, which writes the help and the completion scripts.
/// No other class uses picocli: loading it takes longer than most commands.
final class Help {
  static final String PROGRAM = "kvorum ctl";

  private Help() {}

  static String of(Command command) {
    CommandSpec spec = spec(command, command.name());
    String synopsis = PROGRAM + " " + command.name() + " [flags] " + command.operands();
    spec.usageMessage().customSynopsis(synopsis.strip());
    ArgGroupSpec.Builder common =
        ArgGroupSpec.builder().heading("Flags of all commands:%n").validate(false);
    GlobalFlags.ALL.forEach(flag -> common.addArg(option(flag)));
    spec.addArgGroup(common.build());
    return usage(spec);
  }

  /// Lists the commands of a family, or all commands if `family` is empty.
  static String ofFamily(String family) {
    CommandSpec spec = CommandSpec.create().name((PROGRAM + " " + family).strip());
    spec.usageMessage()
        .description("Talks to a cluster. Commands, flags and output are those of etcdctl.")
        .footer("'" + PROGRAM + " COMMAND --help' lists the flags of a command.");
    for (String name : Commands.NAMES) {
      if (family.isEmpty() || name.startsWith(family + " ")) {
        spec.addSubcommand(
            name.substring(family.isEmpty() ? 0 : family.length() + 1),
            spec(Commands.named(name), name));
      }
    }
    return usage(spec);
  }

  /// The program `shell` with its command `ctl` and all commands of that.
  static CommandSpec tree(String shell) {
    CommandSpec ctl = CommandSpec.create().name("ctl");
    GlobalFlags.ALL.forEach(flag -> ctl.addOption(option(flag)));
    for (String name : Commands.NAMES) {
      String[] words = name.split(" ", -1);
      CommandSpec parent = ctl;
      if (words.length == 2) {
        CommandLine family = ctl.subcommands().get(words[0]);
        parent = family == null ? CommandSpec.create().name(words[0]) : family.getCommandSpec();
        if (family == null) {
          ctl.addSubcommand(words[0], parent);
        }
      }
      String last = words[words.length - 1];
      parent.addSubcommand(last, spec(Commands.named(name), last));
    }
    return CommandSpec.create().name(shell).addSubcommand("ctl", ctl);
  }

  private static String usage(CommandSpec spec) {
    return new CommandLine(spec).getUsageMessage(Ansi.OFF);
  }

  private static CommandSpec spec(Command command, String name) {
    CommandSpec spec = CommandSpec.create().name(name);
    spec.usageMessage().description(command.purpose());
    command.flags().forEach(flag -> spec.addOption(option(flag)));
    return spec;
  }

  private static OptionSpec option(Flag flag) {
    List<String> names = new ArrayList<>();
    if (flag.letter() != 0) {
      names.add("-" + flag.letter());
    }
    names.add("--" + flag.name());
    boolean isSwitch = flag.kind() == Flag.Kind.SWITCH;
    return OptionSpec.builder(names.toArray(String[]::new))
        .description(flag.purpose())
        .type(isSwitch ? boolean.class : String.class)
        .arity(isSwitch ? "0" : "1")
        .paramLabel(isSwitch ? "" : "<" + flag.kind().name().toLowerCase(Locale.ROOT) + ">")
        .build();
  }
}
