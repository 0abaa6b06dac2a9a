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
/// A single rename makes a snapshot the current state. The old database is deleted once it has no
/// more readers, or at the next startup.
public final class SnapshotFiles {
  private final DataDirectory directory;
  private final SnapshotFolder folder;

  private SnapshotFiles(DataDirectory directory, SnapshotFolder folder) {
    this.directory = directory;
    this.folder = folder;
  }

  /// Opens the snapshot directory and deletes incomplete snapshots left by an earlier process.
  public static SnapshotFiles open(DataDirectory directory) throws IOException {
    return new SnapshotFiles(directory, SnapshotFolder.open(directory.snapshots()));
  }

  SnapshotFolder folder() {
    return folder;
  }

  /// Returns the complete snapshots newer than `appliedIndex`, ordered by index.
  List<EntryId> receivedAfter(long appliedIndex) throws IOException {
    return folder.received().stream().filter(last -> last.index() > appliedIndex).toList();
  }

  /// Durably makes a complete snapshot the current state, and returns its database path.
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

  /// Deletes all databases except the current one. Call only after verifying that it is consistent
  /// with the log.
  void deleteLeftovers() throws IOException {
    folder.deleteReceivedUpTo(Long.MAX_VALUE);
    List<Path> databases = directory.databases();
    for (Path replaced : databases.subList(0, databases.size() - 1)) {
      SnapshotFolder.deleteTree(replaced);
    }
  }
}
