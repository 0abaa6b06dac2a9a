package io.kvorum.replica.data;

import io.kvorum.invariant.ErrorMessages;

/// Thrown when the data directory cannot be opened or created without operator intervention. The
/// message describes the problem and, where possible, the fix.

public final class DataDirectoryException extends Exception {
  public DataDirectoryException(String message) {
    super(message);
  }

  public DataDirectoryException(Throwable cause) {
    super(ErrorMessages.of(cause), cause);
  }

  public DataDirectoryException(String message, Throwable cause) {
    super(message, cause);
  }
}
