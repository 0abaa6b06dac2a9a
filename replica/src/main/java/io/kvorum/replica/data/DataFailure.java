package io.kvorum.replica.data;

import io.kvorum.invariant.ErrorMessages;

/// Thrown when the data directory cannot be opened or created without operator intervention. The
/// message describes the problem and, where possible, the fix.

public final class DataFailure extends Exception {
  public DataFailure(String message) {
    super(message);
  }

  public DataFailure(Throwable cause) {
    super(ErrorMessages.of(cause), cause);
  }

  public DataFailure(String message, Throwable cause) {
    super(message, cause);
  }
}
