package io.kvorum.raft.snapshot;

import io.kvorum.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;

/// Creates and verifies state machine snapshots. May be called from any thread except `peer` and
/// `apply`.
public interface SnapshotStore extends SnapshotTarget {
  /// How much a checkpoint has beyond the replicated state.
  enum Extent {
    /// Whatever optional data is worth sending.
    USUAL,
    /// Nothing, because the receiver is short of space.
    SMALLEST
  }

  /// Writes an immutable checkpoint of the latest state to `directory`, which must not exist, and
  /// returns its metadata.
  ///
  /// @throws IOException on failure, in which case the directory might be left behind
  SnapshotMetadata checkpoint(Path directory, Extent extent) throws IOException;

  /// Reads all files of a checkpoint created by [#checkpoint], and stops the member if they are
  /// corrupt.
  void verifyOutgoing(Path directory);
}
