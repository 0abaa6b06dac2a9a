package io.kvorum.raft.snapshot;

import io.kvorum.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;

/// Creates and verifies state machine snapshots. May be called from any thread except `raft` and
/// `apply`.
public interface SnapshotStore {
  /// Writes an immutable checkpoint of the latest state to `directory`, which must not exist, and
  /// returns its metadata.
  ///
  /// @throws IOException on failure, in which case the directory might be left behind
  SnapshotMetadata checkpoint(Path directory) throws IOException;

  /// Verifies that the files in `directory` are complete, match their checksums, and contain the
  /// state identified by `metadata`. After this, only a disk failure can prevent installation.
  ///
  /// @throws IOException if verification fails
  void verify(Path directory, SnapshotMetadata metadata) throws IOException;

  /// Reads all files of a checkpoint created by [#checkpoint], and stops the member if they are
  /// corrupt.
  void verifyOutgoing(Path directory);

  /// Stops the member after a failure to write or sync an incoming snapshot file.
  void onDiskFailure(IOException cause);

  /// The state machine's applied index.
  long appliedIndex();
}
