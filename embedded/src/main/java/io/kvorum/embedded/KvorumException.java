package io.kvorum.embedded;

/// Thrown when an embedded cluster cannot start or does not complete an operation in time.
public final class KvorumException extends RuntimeException {
  public KvorumException(String message) {
    super(message);
  }

  public KvorumException(String message, Throwable cause) {
    super(message, cause);
  }
}
