package io.kvorum.cli.cluster;

/// Thrown for an invalid command line, before any member has been started.
final class UsageException extends Exception {
  UsageException(String message) {
    super(message);
  }
}
