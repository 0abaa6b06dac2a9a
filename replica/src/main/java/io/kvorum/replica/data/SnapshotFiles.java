package io.kvorum.replica.data;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.snapshot.SnapshotFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/// Replaces the state database with received snapshots (decision 10).
///
/// A single rename makes a snapshot the current state. The database that it replaces is deleted
/// when nobody reads it any more, or at the next start.
public final class SnapshotFiles {
  private final DataDirectory directory;
  private final SnapshotFolder folder;

  private SnapshotFiles(DataDirectory directory, SnapshotFolder folder) {
    this.directory = directory;
    this.folder = folder;
  }

  /// Opens the directory of snapshots, and removes those that an earlier process has not finished.
  public static SnapshotFiles open(DataDirectory directory) throws IOException {
    return new SnapshotFiles(directory, SnapshotFolder.open(directory.snapshots()));
  }

  SnapshotFolder folder() {
    return folder;
  }

  /// Returns the complete snapshots of a later state than this one, ordered by index.
  List<EntryId> receivedAfter(long appliedIndex) throws IOException {
    return folder.received().stream().filter(last -> last.index() > appliedIndex).toList();
  }

  /// Makes a complete snapshot the current state, durably, and returns the path of its database.
  Path moveIntoPlace(EntryId last) throws IOException {
    Path received =
        folder
            .received(last)
            .orElseThrow(() -> new IOException("the snapshot of " + last + " is missing"));
    Path database = directory.databaseAt(last.index());
    Files.move(received, database, StandardCopyOption.ATOMIC_MOVE);
    directory.syncDatabases();
    DataDirectory.syncDirectory(directory.snapshots());
    return database;
  }

  /// Deletes every database but the current one. Call it once that and the log are known to fit
  /// together.
  void deleteLeftovers() throws IOException {
    folder.deleteReceivedUpTo(Long.MAX_VALUE);
    List<Path> databases = directory.databases();
    for (Path replaced : databases.subList(0, databases.size() - 1)) {
      SnapshotFolder.deleteTree(replaced);
    }
  }
}
