package io.kvorum.cli.logging;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The log level, format and destinations.
///
/// @param rotation applies to the only file among the outputs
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

  /// Log rotation and retention settings.
  ///
  /// @param maxMegabytes the size at which the file is rotated
  /// @param maxAgeDays the age at which rotated files are deleted; 0 for no limit
  /// @param maxBackups the number of rotated files to retain; 0 for no limit
  public record LogRotation(
      int maxMegabytes, int maxAgeDays, int maxBackups, boolean localTime, boolean compress) {}

  /// The minimum level to log. etcd's `panic` and `fatal` map to `ERROR`.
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

  /// A log destination. With no outputs (`/dev/null`), all logs are discarded.
  public sealed interface LogOutput {
    record StandardError() implements LogOutput {}

    record StandardOutput() implements LogOutput {}

    record File(Path path) implements LogOutput {}
  }
}
