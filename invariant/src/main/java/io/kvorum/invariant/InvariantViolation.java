package io.kvorum.invariant;

/// Thrown when an internal invariant is violated. This is fatal: the process must not send,
/// acknowledge or write anything afterward.
public final class InvariantViolation extends RuntimeException {
  public InvariantViolation(String message) {
    super(message);
  }

  public InvariantViolation(String message, Throwable cause) {
    super(message, cause);
  }
}
