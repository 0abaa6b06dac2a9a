package io.kvorum.raft.snapshot;

import io.kvorum.raft.membership.MemberId;

/// Handles inbound snapshot connections.
@FunctionalInterface
public interface SnapshotConnectionHandler {
  /// Serves a snapshot connection from `peer`, blocking until it closes. Called on a dedicated
  /// thread.
  void serve(MemberId peer, SnapshotConnection connection);
}
