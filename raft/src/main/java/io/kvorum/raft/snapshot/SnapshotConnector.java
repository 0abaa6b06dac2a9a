package io.kvorum.raft.snapshot;

import io.kvorum.raft.membership.MemberId;
import java.io.IOException;

/// Opens snapshot connections.
@FunctionalInterface
public interface SnapshotConnector {
  /// Connects to `peer` and waits for it to accept.
  ///
  /// @throws IOException if the peer is unreachable or rejects the connection
  SnapshotConnection open(MemberId peer) throws IOException;
}
