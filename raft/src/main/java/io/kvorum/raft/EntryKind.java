package io.kvorum.raft;

import io.kvorum.common.InvariantViolationException;

/// The type of a log entry's payload.
public enum EntryKind {
  /// A state machine command. A new leader's initial no-op entry has an empty payload.
  NORMAL(0),
  /// A membership change. An empty payload leaves the joint configuration.
  CONFIGURATION(1);

  private final int code;

  EntryKind(int code) {
    this.code = code;
  }

  /// The code that represents this kind on disk and on the wire.
  public int code() {
    return code;
  }

  /// Returns the kind for `code`. Callers must validate codes read from disk or the network with
  /// [#isValidCode]; an unknown code here is a bug.
  public static EntryKind fromCode(int code) {
    return switch (code) {
      case 0 -> NORMAL;
      case 1 -> CONFIGURATION;
      default -> throw new InvariantViolationException("unknown entry kind code " + code);
    };
  }

  public static boolean isValidCode(int code) {
    return code == NORMAL.code || code == CONFIGURATION.code;
  }
}
