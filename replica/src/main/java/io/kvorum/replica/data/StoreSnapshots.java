package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.CheckpointMetadata;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.snapshot.SnapshotDirectory;
import io.kvorum.raft.snapshot.SnapshotStore;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Creates snapshots of a live store and installs snapshots received from other members.
/// Thread-safe.
public final class StoreSnapshots implements SnapshotStore {
  private static final Logger log = LoggerFactory.getLogger(StoreSnapshots.class);

  private final MvccStore store;
  private final SnapshotFiles files;
  private final DataDirectory directory;
  private final SnapshotConfirmation confirmation;

  StoreSnapshots(MvccStore store, DataDirectory directory, SnapshotFiles files) throws IOException {
    this.store = store;
    this.files = files;
    this.directory = directory;
    this.confirmation = new SnapshotConfirmation(directory);
  }

  public SnapshotConfirmation confirmation() {
    return confirmation;
  }

  /// Returns the directory for inbound and outbound snapshots.
  public SnapshotDirectory snapshotDirectory() {
    return files.snapshotDirectory();
  }

  @Override
  public SnapshotMetadata checkpoint(Path path, Extent extent) throws IOException {
    long windowStart =
        switch (extent) {
          case USUAL -> store.undoWindow().startInSnapshots();
          case SMALLEST -> Long.MAX_VALUE;
        };
    try {
      store.checkpoint(path, windowStart, directory.tempDirectory());
      return toSnapshotMetadata(CheckpointMetadata.inspect(path, directory.tempDirectory()));
    } catch (StoreOpenException | StorageException e) {
      store.onCheckpointFailure(e);
      throw new IOException(e);
    }
  }

  @Override
  public void verifyOutgoing(Path path) {
    try {
      CheckpointMetadata.verify(path, directory.tempDirectory());
    } catch (StoreOpenException | StorageException e) {
      store.onCheckpointFailure(e);
    }
  }

  @Override
  public void verify(Path path, SnapshotMetadata expected) throws IOException {
    verify(path, expected, directory.tempDirectory());
  }

  static void verify(Path path, SnapshotMetadata expected, Path tempDirectory) throws IOException {
    SnapshotMetadata actual;
    try {
      actual = toSnapshotMetadata(CheckpointMetadata.verify(path, tempDirectory));
    } catch (StoreOpenException | StorageException | InvariantViolationException e) {
      throw new IOException("invalid snapshot: " + e.getMessage(), e);
    }
    if (!actual.equals(expected)) {
      throw new IOException(
          "snapshot metadata mismatch: found %s with members %s, expected %s with %s"
              .formatted(
                  actual.id(),
                  actual.configuration().members(),
                  expected.id(),
                  expected.configuration().members()));
    }
  }

  private static SnapshotMetadata toSnapshotMetadata(CheckpointMetadata metadata) {
    return new SnapshotMetadata(
        new EntryId(metadata.appliedTerm(), metadata.appliedIndex()),
        ClusterState.load(metadata::find).configurationAt(metadata.appliedIndex()));
  }

  /// Gives up the undo window, which the snapshot would replace anyway, unless that cannot be
  /// enough. Its files take up to twice its size.
  @Override
  public void makeRoom(long bytes) {
    if (bytes <= 2 * store.undoWindow().bytes()) {
      log.atWarn().log("giving up the undo window to make room for a snapshot");
      store.undoWindow().trim(store.compactedRevision(), store.compactedRevision());
    }
  }

  @Override
  public void onDiskFailure(IOException cause) {
    store.fail(cause);
  }

  @Override
  public long appliedIndex() {
    return store.appliedIndex();
  }

  /// Replaces the state of the store with a received snapshot.
  public void install(SnapshotMetadata snapshot) {
    try {
      confirmation.onSnapshot(snapshot.id().index());
      Path oldDatabase = directory.database();
      Path database = files.moveIntoPlace(snapshot.id());
      var oldDatabaseClosed = store.install(database);
      log.atInfo()
          .addKeyValue("entry", snapshot.id())
          .addKeyValue("revision", store.currentRevision())
          .log("installed snapshot");
      var unused = oldDatabaseClosed.thenRun(() -> delete(oldDatabase));
    } catch (IOException e) {
      throw new UncheckedIOException("failed to install snapshot at " + snapshot.id(), e);
    }
  }

  private void delete(Path oldDatabase) {
    try {
      directory.pin().check();
      FileOperations.deleteTree(oldDatabase);
    } catch (IOException e) {
      log.atWarn().setCause(e).log("failed to delete the database replaced by a snapshot");
    }
  }

  /// Deletes received snapshots up to `index`, which are obsolete now that the store has persisted
  /// that state.
  public void onStateDurable(long index) {
    try {
      files.snapshotDirectory().deleteReceivedUpTo(index);
    } catch (IOException e) {
      log.atWarn().setCause(e).log("failed to delete a received snapshot");
    }
  }
}
