package io.kvorum.cli.config;

/// Thrown for settings that cannot be used. It does not leave this package: `ServerFlags` turns it
/// into a [CommandLine.Refuse].
final class Refusal extends Exception {
  private final Notice notice;

  private Refusal(Notice notice) {
    super(notice.message());
    this.notice = notice;
  }

  /// For values that do not fit together or are not supported. As in etcd, all of them have the
  /// same message, and the details are in the field `error`.
  static Refusal invalid(String error) {
    return new Refusal(Notice.invalidFlags(error));
  }

  static Refusal because(Notice notice) {
    return new Refusal(notice);
  }

  Notice notice() {
    return notice;
  }
}
