package io.kvorum.cli.logging;

/// Thrown if a log file is not writable. The message names the file and the cause.
public final class LoggingSetupException extends Exception {
  LoggingSetupException(String message, Throwable cause) {
    super(message, cause);
  }
}
