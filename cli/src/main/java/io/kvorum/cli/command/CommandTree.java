package io.kvorum.cli.command;

import java.util.List;
import picocli.CommandLine;

/// Creates a program's root command with the subcommands that `arguments` may select.
public interface CommandTree {
  CommandLine create(CommandContext context, List<String> arguments);
}
