package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StorageEngine;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/// One attempt to erase purged history from the database's files (mvcc-U5). Not thread-safe.
///
/// Deleting the rows and compacting is not enough, because readers hold on to data in two ways. A
/// snapshot makes a compaction copy the deleted rows to its new files, and a cursor keeps the old
/// files from being deleted. The caller therefore takes these steps, and decides how long to wait:
///
/// 1. [MvccStore#beginErasure] deletes the rows.
/// 2. Wait until [#hasEarlierReads] is false. No later snapshot can see the rows.
/// 3. [#replaceFiles] writes files without them.
/// 4. Wait until there are no [#remainingFiles].
///
/// Each method throws [CancellationException] if a peer's snapshot has replaced the database,
/// because that peer may not have erased anything yet.
public final class StoreErasure {
  private final MvccStore store;
  private final DbMaintenance maintenance;
  private final StateDb db; // not retained, and only compared
  private long deletedSequence;
  private Set<String> replacedFiles = Set.of();
  private final Set<String> remainingFiles = new TreeSet<>();

  private StoreErasure(MvccStore store, DbMaintenance maintenance) {
    this.store = store;
    this.maintenance = maintenance;
    this.db = store.withPinnedState(PinnedState::database);
  }

  static StoreErasure begin(MvccStore store, DbMaintenance maintenance) {
    StoreErasure erasure = new StoreErasure(store, maintenance);
    MvccStore.await(maintenance.deletePurgedRows());
    erasure.deletedSequence = erasure.withEngine(StorageEngine::writeSequence);
    MvccStore.await(maintenance.nextCommit());
    return erasure;
  }

  /// Returns whether a read that began before the rows were deleted is still open.
  public boolean hasEarlierReads() {
    return withEngine(engine -> engine.hasSnapshotBefore(deletedSequence));
  }

  /// Rewrites the whole database. Can take minutes.
  ///
  /// @throws InsufficientSpaceException if the disk has no room for a copy of the files
  public void replaceFiles() {
    replacedFiles = withEngine(StorageEngine::liveFiles);
    try {
      MvccStore.await(maintenance.replaceAllFiles());
    } catch (CompletionException e) {
      throw e.getCause() instanceof InsufficientSpaceException noSpace ? noSpace : e;
    }
    remainingFiles.addAll(withEngine(StorageEngine::storedFiles));
  }

  /// Returns the names of the database's files that can still hold the rows. The only files that
  /// cannot are those that are both new and live.
  public Set<String> remainingFiles() {
    Set<String> live = withEngine(StorageEngine::liveFiles);
    remainingFiles.removeIf(name -> live.contains(name) && !replacedFiles.contains(name));
    remainingFiles.retainAll(withEngine(StorageEngine::storedFiles));
    return new TreeSet<>(remainingFiles);
  }

  @SuppressWarnings("ReferenceEquality") // a database has no other identity
  private <T> T withEngine(Function<StorageEngine, T> body) {
    try (ReadTxn txn = store.read()) {
      if (txn.pinnedState().database() != db) {
        throw new CancellationException("a snapshot has replaced the database");
      }
      return body.apply(db.engine());
    }
  }
}
