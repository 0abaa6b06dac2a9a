package io.kvorum.replica.command;

/// Thrown on encountering a log command, stored record or feature level from a newer build.
/// Ignoring it would cause this member's state to diverge, so the member stops.
public final class IncompatibleVersionException extends RuntimeException {
  public IncompatibleVersionException(String message) {
    super(message);
  }
}
