package io.kvorum.cli.command;

import picocli.CommandLine;

/// Creates a program's root command with all of its subcommands.
public interface CommandTree {
  CommandLine create(CommandContext context);
}
