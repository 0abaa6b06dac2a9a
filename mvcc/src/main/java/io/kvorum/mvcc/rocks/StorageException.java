package io.kvorum.mvcc.rocks;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// Thrown on a disk error, a RocksDB error or data corruption. The operation is never retried,
/// because it may have been partially written. The member must stop serving and report the cause.
public final class StorageException extends RuntimeException {
  /// The failure category, as relevant to an operator.
  public enum Kind {
    /// No space left on the device.
    DISK_FULL,
    /// The process or system open file limit was reached.
    TOO_MANY_OPEN_FILES,
    /// The stored data is corrupt.
    CORRUPTION,
    /// Any other device, file system or RocksDB error.
    IO_ERROR
  }

  private final Kind kind;

  private StorageException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  private StorageException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }

  /// Creates an exception for malformed stored data.
  @FormatMethod
  public static StorageException corruption(@FormatString String format, Object... arguments) {
    return new StorageException(Kind.CORRUPTION, String.format(Locale.ROOT, format, arguments));
  }

  /// Wraps the error of a failed `action`, such as "read".
  public static StorageException of(String action, Exception error) {
    Exception cause = error instanceof RocksDBException e ? DbAlias.removeFrom(e) : error;
    return new StorageException(kindOf(cause), action + ": " + cause.getMessage(), cause);
  }

  /// Returns this failure with the database directory appended to its message, unless the message
  /// already contains it.
  StorageException withDirectory(String directory) {
    String message = String.valueOf(getMessage());
    return message.contains(directory)
        ? this
        : new StorageException(kind, message + " in " + directory, this);
  }

  /// Classifies a disk, file system or RocksDB error by walking its cause chain.
  public static Kind kindOf(Throwable failure) {
    for (Throwable t = failure; t != null; t = t.getCause()) {
      String message = String.valueOf(t.getMessage());
      if (message.contains(
          "Too many open files")) { // neither Java nor RocksDB has an error code for this
        return Kind.TOO_MANY_OPEN_FILES;
      } else if (message.contains("No space left on device")
          || message.contains("quota exceeded")) {
        return Kind.DISK_FULL;
      } else if (t instanceof StorageException storageException) {
        return storageException.kind;
      } else if (t instanceof RocksDBException rocksException) {
        return classifyStatus(rocksException.getStatus());
      }
    }
    return Kind.IO_ERROR;
  }

  private static Kind classifyStatus(@Nullable Status status) {
    if (status == null) {
      return Kind.IO_ERROR;
    }
    if (status.getSubCode() == Status.SubCode.NoSpace) {
      return Kind.DISK_FULL;
    }
    return status.getCode() == Status.Code.Corruption ? Kind.CORRUPTION : Kind.IO_ERROR;
  }
}
