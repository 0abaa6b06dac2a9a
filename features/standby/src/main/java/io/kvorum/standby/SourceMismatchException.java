package io.kvorum.standby;

/// Stops a standby for good, because its source does not have the history that it has copied. Any
/// user can read the message, so it must not contain keys.
final class SourceMismatchException extends RuntimeException {
  private static final long serialVersionUID = 1;

  SourceMismatchException(String message) {
    super(message, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
  }
}
