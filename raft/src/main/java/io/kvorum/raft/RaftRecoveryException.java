package io.kvorum.raft;

/// Thrown when the recovered state is inconsistent, so the member cannot tell which votes and
/// entries it has acknowledged. It must not start until an operator repairs or replaces it
/// (raft-RC2, raft-RC3).
public final class RaftRecoveryException extends RuntimeException {
  public RaftRecoveryException(String message) {
    super(message);
  }

  public RaftRecoveryException(String message, Throwable cause) {
    super(message, cause);
  }
}
