package io.kvorum.cli.logging;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Where log lines go, and in which format.
///
/// @param rotation present only if the single output is a file
public record LogConfig(
    LogLevel level, LogFormat format, List<LogOutput> outputs, Optional<LogRotation> rotation) {
  public LogConfig {
    outputs = List.copyOf(outputs);
  }

  /// JSON on standard error, at level `info`. This is also used to report invalid logging flags.
  public static LogConfig defaults() {
    return new LogConfig(
        LogLevel.INFO, LogFormat.JSON, List.of(new LogOutput.StandardError()), Optional.empty());
  }

  /// When a log file is replaced by a new one, and how long the old ones are kept.
  ///
  /// @param maxMegabytes size at which the file is replaced
  /// @param maxAgeDays age at which an old file is deleted; 0 means never
  /// @param maxBackups how many old files are kept; 0 means all
  public record LogRotation(
      int maxMegabytes, int maxAgeDays, int maxBackups, boolean localTime, boolean compress) {}

  /// The lowest level that is written. etcd's `panic` and `fatal` are `ERROR` here.
  public enum LogLevel {
    DEBUG,
    INFO,
    WARN,
    ERROR
  }

  public enum LogFormat {
    JSON,
    CONSOLE
  }

  /// A destination of log lines. If there is none (`/dev/null`), all lines are dropped.
  public sealed interface LogOutput {
    record StandardError() implements LogOutput {}

    record StandardOutput() implements LogOutput {}

    record File(Path path) implements LogOutput {}
  }
}
