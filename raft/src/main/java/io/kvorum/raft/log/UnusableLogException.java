package io.kvorum.raft.log;

import java.io.IOException;

/// Thrown when the on-disk log cannot be used. The log is left unmodified, and operator
/// intervention is required.
public final class UnusableLogException extends IOException {
  private final Reason reason;

  public UnusableLogException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public UnusableLogException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /// Reports corruption of durable data. The member must be replaced.
  static UnusableLogException corrupt(String location, String detail) {
    return new UnusableLogException(
        Reason.CORRUPT, "the log is corrupt: %s: %s".formatted(location, detail));
  }

  public Reason reason() {
    return reason;
  }

  /// Why the log cannot be used.
  public enum Reason {
    /// The directory is locked by another process or by another open log in this process.
    LOCKED,
    /// The directory contains no log.
    MISSING,
    /// A log cannot be created because one already exists.
    ALREADY_EXISTS,
    /// The log belongs to another cluster, member or store.
    IDENTITY_MISMATCH,
    /// The log has a format that this version does not read, such as that of a newer release.
    UNSUPPORTED_FORMAT,
    /// Previously durable data is corrupt or missing.
    CORRUPT,
    /// Committed entries, or entries between the state store and the start of the log, are missing.
    GAP
  }
}
