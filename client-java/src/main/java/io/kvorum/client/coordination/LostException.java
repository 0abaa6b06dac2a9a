package io.kvorum.client.coordination;

/// Signals that a lock or leadership was lost, or can no longer be acquired in this [Session].
public final class LostException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LostException(String reason) {
    super(reason);
  }

  LostException(String reason, Throwable cause) {
    super(reason + ": " + cause.getMessage(), cause);
  }

  static LostException ofDeletedKey() {
    return new LostException("the lock key was deleted");
  }
}
