package io.kvorum.replica.integrity;

/// Reports that this member's state is wrong although its files are readable, and that a majority
/// of the voters agrees on another state (raft-S12). The member must stop serving and be repaired.
public final class DivergedStateException extends RuntimeException {
  public DivergedStateException(String message) {
    super(message);
  }
}
