package io.kvorum.cli.logging;

/// A log file cannot be written. The message tells the operator which one, and why.
public final class LogFailure extends Exception {
  LogFailure(String message, Throwable cause) {
    super(message, cause);
  }
}
