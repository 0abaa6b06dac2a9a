package io.kvorum.replica.data;

import io.kvorum.common.ErrorMessages;
import org.jspecify.annotations.Nullable;

/// Thrown when the data directory cannot be opened or created without operator intervention. The
/// message describes the problem and, where possible, the fix.
public class DataDirectoryException extends Exception {
  private final boolean isStale;

  public DataDirectoryException(String message) {
    this(message, null, false);
  }

  public DataDirectoryException(Throwable cause) {
    this(ErrorMessages.of(cause), cause, false);
  }

  public DataDirectoryException(String message, Throwable cause) {
    this(message, cause, false);
  }

  private DataDirectoryException(String message, @Nullable Throwable cause, boolean isStale) {
    super(message, cause);
    this.isStale = isStale;
  }

  static DataDirectoryException stale(String message) {
    return new DataDirectoryException(message, null, true);
  }

  /// Returns whether the directory is a member's, but has lost its identity or its log.
  public boolean isStale() {
    return isStale;
  }
}
