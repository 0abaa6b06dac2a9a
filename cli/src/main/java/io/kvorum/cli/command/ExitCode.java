package io.kvorum.cli.command;

/// The process exit codes. Those that etcdctl has too have the same meaning there.
public final class ExitCode {
  public static final int ERROR = 1;
  public static final int BAD_CONNECTION = 2;
  public static final int INVALID_INPUT = 3;
  public static final int UNSUPPORTED = 4;
  public static final int INTERRUPTED = 5;

  /// This run has changed nothing, because its work had been done before.
  public static final int ALREADY_DONE = 7;

  /// This run has made its change, but could not verify the outcome.
  public static final int NOT_VERIFIED = 8;

  public static final int BAD_ARGUMENTS = 128;

  /// Stdout was closed. A shell reports this code for a program that SIGPIPE has killed.
  public static final int BROKEN_PIPE = 141;

  private ExitCode() {}
}
