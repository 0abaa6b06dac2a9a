package io.kvorum.mvcc.rocks;

/// Thrown when the state database cannot be opened. Nothing on disk has been modified.
public final class StoreOpenException extends RuntimeException {
  /// The failure category, as relevant to an operator.
  public enum Reason {
    /// The directory is in use by another process, or by another store in this process.
    LOCKED,
    /// The database has a format that this version does not read, such as that of a newer release.
    UNSUPPORTED_FORMAT,
    /// The database is corrupt, inaccessible or not a state database.
    UNREADABLE,
    /// No space left on the device.
    DISK_FULL,
    /// RocksDB's native library could not be extracted or loaded.
    NO_NATIVE_LIBRARY
  }

  private final Reason reason;

  StoreOpenException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  StoreOpenException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
