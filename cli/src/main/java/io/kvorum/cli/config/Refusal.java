package io.kvorum.cli.config;

/// Thrown for an invalid configuration. Never escapes this package: `ServerFlags` converts it to a
/// [CommandLine.Fail].
final class Refusal extends Exception {
  private final Notice notice;

  private Refusal(Notice notice) {
    super(notice.message());
    this.notice = notice;
  }

  /// Returns an exception for conflicting or unsupported values. As in etcd, the log message is
  /// constant and the details go in the `error` field.
  static Refusal invalid(String error) {
    return new Refusal(Notice.invalidFlags(error));
  }

  static Refusal of(Notice notice) {
    return new Refusal(notice);
  }

  Notice notice() {
    return notice;
  }
}
