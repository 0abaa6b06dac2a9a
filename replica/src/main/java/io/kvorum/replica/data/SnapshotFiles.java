package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.snapshot.SnapshotDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Replaces the state database with received snapshots (decision 10).
///
/// A single rename makes a snapshot the current state. The old database is deleted once it has no
/// more readers, or at the next startup.
public final class SnapshotFiles {
  private final DataDirectory directory;
  private final SnapshotDirectory snapshotDirectory;

  private SnapshotFiles(DataDirectory directory, SnapshotDirectory snapshotDirectory) {
    this.directory = directory;
    this.snapshotDirectory = snapshotDirectory;
  }

  /// Opens the snapshot directory and deletes what an earlier process has left and cannot be
  /// resumed.
  public static SnapshotFiles open(DataDirectory directory) throws IOException {
    return new SnapshotFiles(
        directory, SnapshotDirectory.open(directory.snapshots(), directory.syncMode()));
  }

  SnapshotDirectory snapshotDirectory() {
    return snapshotDirectory;
  }

  /// Returns the complete snapshots newer than `appliedIndex`, ordered by index.
  List<EntryId> receivedAfter(long appliedIndex) throws IOException {
    return snapshotDirectory.received().stream()
        .filter(lastEntry -> lastEntry.index() > appliedIndex)
        .toList();
  }

  /// Durably makes a complete snapshot the current state, and returns its database path.
  Path moveIntoPlace(EntryId lastEntry) throws IOException {
    Path received =
        snapshotDirectory
            .received(lastEntry)
            .orElseThrow(() -> new IOException("snapshot at " + lastEntry + " is missing"));
    Path database = directory.databaseForSnapshot(lastEntry.index());
    directory.pin().check();
    FileOperations.rename(received, database);
    directory.syncDatabases();
    directory.files(directory.snapshots()).forceDirectory();
    return database;
  }

  /// Deletes all databases except the current one. Call only after verifying that it is consistent
  /// with the log.
  void deleteObsolete() throws IOException {
    snapshotDirectory.deleteReceivedUpTo(Long.MAX_VALUE);
    List<Path> databases = directory.databases();
    for (Path obsoleteDatabase : databases.subList(0, databases.size() - 1)) {
      FileOperations.deleteTree(obsoleteDatabase);
    }
  }
}
