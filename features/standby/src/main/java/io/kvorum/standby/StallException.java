package io.kvorum.standby;

/// Ends a [FollowSession] for a reason that can pass. The message tells the operator what it is.
final class StallException extends RuntimeException {
  private static final long serialVersionUID = 1;

  StallException(String message) {
    super(message, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
  }
}
