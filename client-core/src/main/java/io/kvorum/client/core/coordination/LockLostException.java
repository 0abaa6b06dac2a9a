package io.kvorum.client.core.coordination;

/// Signals that a lock or leadership was lost, or can no longer be acquired in this [Session].
public final class LockLostException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LockLostException(String reason) {
    super(reason);
  }

  LockLostException(String reason, Throwable cause) {
    super(reason + ": " + cause.getMessage(), cause);
  }

  static LockLostException keyDeleted() {
    return new LockLostException("the lock key was deleted");
  }
}
