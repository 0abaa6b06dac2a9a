package io.kvorum.replica.read;

/// Requests read indexes from the leader. Backed by the Raft node, or by a fake in tests.
@FunctionalInterface
public interface ReadIndexSource {
  /// Requests the leader's commit index, confirmed by a quorum after this call. The response
  /// carries `token` and can be lost. Returns false if the `peer` thread's queue is full.
  boolean readIndex(long token);
}
