package io.kvorum.cli.config;

import java.util.List;

/// A structured log message that is deferred until logging has been configured.
public record Notice(Severity severity, String message, List<Field> fields) {

  /// The log level. The process exits after a `FATAL` message.
  public enum Severity {
    INFO,
    WARN,
    FATAL
  }

  /// A structured log field.
  public record Field(String key, String value) {}

  public Notice {
    fields = List.copyOf(fields);
  }

  static Notice info(String message, Field... fields) {
    return new Notice(Severity.INFO, message, List.of(fields));
  }

  static Notice warn(String message, Field... fields) {
    return new Notice(Severity.WARN, message, List.of(fields));
  }

  static Notice fatal(String message, Field... fields) {
    return new Notice(Severity.FATAL, message, List.of(fields));
  }

  /// Reports invalid or conflicting flags using etcd's message.
  public static Notice invalidFlags(String error) {
    return fatal("failed to verify flags", field("error", error));
  }

  static Field field(String key, String value) {
    return new Field(key, value);
  }
}
