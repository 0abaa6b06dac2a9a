package io.kvorum.cli.command;

/// The process exit codes, which match etcdctl's.
public final class ExitCode {
  public static final int ERROR = 1;
  public static final int BAD_CONNECTION = 2;
  public static final int INVALID_INPUT = 3;
  public static final int UNSUPPORTED = 4;
  public static final int INTERRUPTED = 5;
  public static final int BAD_ARGUMENTS = 128;

  /// Stdout was closed. A shell reports this code for a program that SIGPIPE has killed.
  public static final int BROKEN_PIPE = 141;

  private ExitCode() {}
}
