package io.kvorum.standby;

/// Ends a [FollowSession] because of a problem that may be temporary, or that an operator can fix.
/// The standby reports the message in its status, and retries with a new session.
final class StallException extends RuntimeException {
  private static final long serialVersionUID = 1;

  StallException(String message) {
    super(message, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
  }
}
