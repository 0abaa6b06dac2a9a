package io.kvorum.replica.read;

/// Asks the leader for read indexes: the Raft node, or a fake in tests.
@FunctionalInterface
public interface ReadIndexSource {
  /// Asks for the leader's commit index. A quorum must confirm the leader after this call. The
  /// answer carries `token`, and may get lost. Returns false if the inbox of the thread `raft` is
  /// full.
  boolean readIndex(long token);
}
