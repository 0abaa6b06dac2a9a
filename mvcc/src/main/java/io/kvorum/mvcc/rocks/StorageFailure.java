package io.kvorum.mvcc.rocks;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// The disk or RocksDB has failed, or stored bytes are damaged. The operation is never retried,
/// because nobody knows how much of it was written. The member must stop serving and say why.
public final class StorageFailure extends RuntimeException {
  /// What an operator has to look at.
  public enum Kind {
    /// No space left on the device.
    DISK_FULL,
    /// The process or the system has reached its limit of open files.
    TOO_MANY_OPEN_FILES,
    /// Bytes on the disk are not those that were written.
    DAMAGED,
    /// Any other error of the device, the file system or RocksDB.
    DEVICE
  }

  private final Kind kind;

  private StorageFailure(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  private StorageFailure(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }

  /// Stored bytes violate the format.
  @FormatMethod
  public static StorageFailure damaged(@FormatString String format, Object... arguments) {
    return new StorageFailure(Kind.DAMAGED, String.format(Locale.ROOT, format, arguments));
  }

  static StorageFailure of(String action, RocksDBException cause) {
    return new StorageFailure(kindOf(cause), action + ": " + cause.getMessage(), cause);
  }

  /// This failure with the directory of its database in the message, unless that names a file
  /// there.
  StorageFailure in(String directory) {
    String message = String.valueOf(getMessage());
    return message.contains(directory)
        ? this
        : new StorageFailure(kind, message + " in " + directory, this);
  }

  /// Classifies any error of the disk, the file system or RocksDB by its chain of causes.
  public static Kind kindOf(Throwable failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      String message = String.valueOf(at.getMessage());
      if (message.contains("Too many open files")) { // neither Java nor RocksDB has a code for it
        return Kind.TOO_MANY_OPEN_FILES;
      } else if (message.contains("No space left on device")
          || message.contains("quota exceeded")) {
        return Kind.DISK_FULL;
      } else if (at instanceof StorageFailure known) {
        return known.kind;
      } else if (at instanceof RocksDBException rocks) {
        return kindOfStatus(rocks.getStatus());
      }
    }
    return Kind.DEVICE;
  }

  private static Kind kindOfStatus(@Nullable Status status) {
    if (status == null) {
      return Kind.DEVICE;
    }
    if (status.getSubCode() == Status.SubCode.NoSpace) {
      return Kind.DISK_FULL;
    }
    return status.getCode() == Status.Code.Corruption ? Kind.DAMAGED : Kind.DEVICE;
  }
}
