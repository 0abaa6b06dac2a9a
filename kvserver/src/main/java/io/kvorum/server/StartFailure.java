package io.kvorum.server;

import io.kvorum.invariant.ErrorMessages;

/// The member cannot start until an operator changes its configuration or environment. The message
/// says what is wrong and, where it helps, how to change it; the causes say why.
public final class StartFailure extends Exception {
  StartFailure(String message) {
    super(message);
  }

  StartFailure(Throwable cause) {
    super(ErrorMessages.of(cause), cause);
  }

  StartFailure(String message, Throwable cause) {
    super(message, cause);
  }
}
