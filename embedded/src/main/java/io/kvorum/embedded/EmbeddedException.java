package io.kvorum.embedded;

/// Thrown when an embedded cluster cannot start or does not complete an operation in time.
public final class EmbeddedException extends RuntimeException {
  public EmbeddedException(String message) {
    super(message);
  }

  public EmbeddedException(String message, Throwable cause) {
    super(message, cause);
  }
}
