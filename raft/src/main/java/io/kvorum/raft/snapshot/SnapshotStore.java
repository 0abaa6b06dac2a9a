package io.kvorum.raft.snapshot;

import io.kvorum.raft.SnapshotMarker;
import java.io.IOException;
import java.nio.file.Path;

/// The snapshots of a state machine. Called by any thread but `raft` and `apply`.
public interface SnapshotStore {
  /// Writes a checkpoint of the newest state into `directory`, which must not exist, and returns
  /// its marker. The files never change afterwards.
  ///
  /// @throws IOException if this fails; the directory may exist then
  SnapshotMarker checkpoint(Path directory) throws IOException;

  /// Checks that the files in `directory` are complete, match their checksums, and contain the
  /// state that `marker` names. After this check only a failing disk can prevent the installation.
  ///
  /// @throws IOException if the check fails
  void verify(Path directory, SnapshotMarker marker) throws IOException;

  /// Reads all files of a checkpoint that [#checkpoint] wrote, and stops the member if they are
  /// damaged.
  void verifyOutgoing(Path directory);

  /// Stops the member, because a file of an incoming snapshot could not be written or synced.
  void diskFailed(IOException cause);

  /// The index up to which the state machine has applied the log.
  long appliedIndex();
}
