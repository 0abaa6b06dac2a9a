package io.kvorum.cli.config;

import java.util.List;

/// A message to log as soon as logging is set up: a constant text with its data.
public record Notice(Severity severity, String message, List<Field> fields) {

  /// How serious the message is. After a `FATAL` one, the process exits.
  public enum Severity {
    INFO,
    WARN,
    FATAL
  }

  /// One key with its value.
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

  /// Reports flags that are invalid or contradict each other, with etcd's message.
  public static Notice invalidFlags(String error) {
    return fatal("failed to verify flags", field("error", error));
  }

  static Field field(String key, String value) {
    return new Field(key, value);
  }
}
