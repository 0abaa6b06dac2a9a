package io.kvorum.cli.config;

/// Thrown for an invalid configuration. Never escapes this package: `ServerFlags` converts it to a
/// [CommandLine.Fail].
final class InvalidFlagException extends Exception {
  private final Notice notice;

  private InvalidFlagException(Notice notice) {
    super(notice.message());
    this.notice = notice;
  }

  /// Returns an exception for conflicting or unsupported values. As in etcd, the log message is
  /// constant and the details go in the `error` field.
  static InvalidFlagException invalid(String error) {
    return new InvalidFlagException(Notice.invalidFlags(error));
  }

  static InvalidFlagException of(Notice notice) {
    return new InvalidFlagException(notice);
  }

  Notice notice() {
    return notice;
  }
}
