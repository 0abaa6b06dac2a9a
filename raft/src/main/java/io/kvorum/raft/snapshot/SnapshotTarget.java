package io.kvorum.raft.snapshot;

import io.kvorum.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;

/// The state that an incoming snapshot would replace. Called on the receiving thread.
public interface SnapshotTarget {
  /// Verifies that the files in `directory` are complete, match their checksums, and contain the
  /// state identified by `metadata`. After this, only a disk failure can prevent installation.
  ///
  /// @throws IOException if verification fails
  void verify(Path directory, SnapshotMetadata metadata) throws IOException;

  /// Starts to delete optional data, because a snapshot lacks this much space. The sender retries.
  default void makeRoom(long bytes) {}

  /// Stops the member after a failure to write or sync an incoming snapshot file.
  void onDiskFailure(IOException cause);

  /// The state machine's applied index.
  long appliedIndex();
}
