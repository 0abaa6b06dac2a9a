package io.kvorum.common;

/// Thrown when an internal invariant is violated. This is fatal: the process must not send,
/// acknowledge or write anything afterward. The exception is a feature's background work, which is
/// discarded and restarted (decision 30).
public final class InvariantViolationException extends RuntimeException {
  public InvariantViolationException(String message) {
    super(message);
  }

  public InvariantViolationException(String message, Throwable cause) {
    super(message, cause);
  }
}
