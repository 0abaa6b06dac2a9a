package io.kvorum.cli.ctl;

/// Ends a command that did not succeed. The message is printed after `Error: `. Messages and exit
/// statuses are those of etcdctl.
final class Failure extends RuntimeException {
  static final int FAILED = 1;
  static final int NO_CONNECTION = 2;
  static final int INVALID_INPUT = 3;
  static final int UNSUPPORTED = 4;
  static final int INTERRUPTED = 5;
  static final int BAD_ARGUMENTS = 128;

  private static final long serialVersionUID = 1;

  private final int status;

  Failure(int status, String message) {
    super(message, null, false, false);
    this.status = status;
  }

  /// A failure whose reason has already been printed.
  static Failure silent(int status) {
    return new Failure(status, "");
  }

  static Failure badArguments(String message) {
    return new Failure(BAD_ARGUMENTS, message);
  }

  int status() {
    return status;
  }
}
