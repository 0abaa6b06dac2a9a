package io.kvorum.cli.command;

import io.kvorum.common.ErrorMessages;

/// Fails a command with a message for the user and an [ExitCode].
public final class CommandException extends RuntimeException {
  private final int exitCode;

  public CommandException(String message) {
    this(ExitCode.ERROR, message);
  }

  public CommandException(Exception cause) {
    this(ErrorMessages.of(cause));
  }

  public CommandException(int exitCode, String message) {
    super(message, null, false, false);
    this.exitCode = exitCode;
  }

  public static CommandException badArguments(String message) {
    return new CommandException(ExitCode.BAD_ARGUMENTS, message);
  }

  public static CommandException invalidInput(String message) {
    return new CommandException(ExitCode.INVALID_INPUT, message);
  }

  /// Ends a run that has changed nothing, because its work had been done before.
  public static CommandException alreadyDone(String message) {
    return new CommandException(ExitCode.ALREADY_DONE, "already done: " + message);
  }

  /// Ends a run that has made its change, but could not verify the outcome.
  public static CommandException notVerified(String message) {
    return new CommandException(ExitCode.NOT_VERIFIED, "not verified: " + message);
  }

  public int exitCode() {
    return exitCode;
  }
}
