package io.kvorum.replica.data;

import io.kvorum.invariant.ErrorMessages;

/// The data directory cannot be used or created until an operator changes something. The message
/// says what is wrong and, where it helps, how to change it; the causes say why.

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
