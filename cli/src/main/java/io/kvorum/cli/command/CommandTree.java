package io.kvorum.cli.command;

import java.util.List;
import picocli.CommandLine;

/// Creates the root command, along with the subcommands needed to parse `arguments`.
public interface CommandTree {
  CommandLine create(CommandContext context, List<String> arguments);
}
