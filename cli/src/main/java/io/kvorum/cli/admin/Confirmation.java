package io.kvorum.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;

/// Asks the operator before a command changes data.
final class Confirmation {
  private Confirmation() {}

  /// @throws CommandException unless the operator agrees
  static void ask(CommandContext context) {
    if (!context.host().isTerminal().getAsBoolean()) {
      throw CommandException.invalidInput(
          "cannot ask for confirmation without a terminal; use --yes to proceed");
    }
    context.host().out().flush();
    context.host().err().print("Proceed? [y/N] ");
    context.host().err().flush();
    try {
      String answer =
          new BufferedReader(new InputStreamReader(context.host().in(), UTF_8)).readLine();
      if (answer == null || !answer.strip().matches("(?i)y|yes")) {
        throw new CommandException("canceled; nothing was written");
      }
    } catch (IOException e) {
      throw new CommandException(e);
    }
  }
}
