package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.StoredRecord;

/// Loads an empty store with another store's data: first the key-values at its compacted revision,
/// then all later changes in order (spec/mvcc.md §11.6).
///
/// Changes take the same write path as regular commands, so the counters and hashes match those of
/// a store that applied the same history. Batches can end in the middle of a revision, so the store
/// must not be read until [#finish] returns. Confined to the `apply` thread.
public final class BulkLoader {
  private static final long FIRST_HISTORY_REVISION = 2;

  private final MvccStore store;
  private final StoreCounters counters;
  private final KeyWriter keyWriter;
  private ApplyBatch batch;

  /// @param compactedRevision the initial compacted revision, or −1 for none
  public BulkLoader(MvccStore store, long compactedRevision) {
    Invariant.check(store.currentRevision() == 1, "the store is not empty");
    this.store = store;
    this.batch = store.newBatch();
    this.counters = store.view().counters;
    this.keyWriter = store.view().keyWriter;
    store.view().latestRecords.beginBulkLoad();
    counters.compactedRevision = compactedRevision;
    counters.retainNothing();
    if (compactedRevision >= FIRST_HISTORY_REVISION) {
      keyWriter.beginRestore(compactedRevision);
    }
  }

  /// Restores a key-value that was live at the compacted revision, preserving its revisions and
  /// version. A later call for the same key overwrites it.
  public void restore(StoredKeyValue kv) {
    checkRestorable(kv.modRevision());
    commitIfFull();
    keyWriter.restore(kv);
  }

  /// Removes a key that was deleted at `revision`, retaining the event if that is the compacted
  /// revision.
  public void restoreDelete(ByteString key, long revision) {
    checkRestorable(revision);
    commitIfFull();
    keyWriter.restoreDelete(key, revision);
  }

  private void checkRestorable(long revision) {
    Invariant.check(
        revision <= counters.compactedRevision
            && counters.currentRevision == Math.max(1, counters.compactedRevision),
        "revision %d cannot be restored after revision %d",
        revision,
        counters.currentRevision);
  }

  /// Replays a put and returns the new key-value.
  ///
  /// @param revision the revision of the put, which must immediately follow that of the previous
  ///   change
  public StoredKeyValue put(Revision revision, ByteString key, ByteString value, long lease) {
    commitIfFull();
    counters.currentRevision = revision.main();
    KeyWriter.Update update = keyWriter.put(key.toByteArray(), value, lease, revision);
    return StoredKeyValue.of(update.key(), update.newRecord(), value);
  }

  /// Replays a delete and returns whether the key was live.
  ///
  /// @param revision see [#put]
  public boolean delete(Revision revision, ByteString key) {
    commitIfFull();
    counters.currentRevision = revision.main();
    StoredRecord liveRecord = keyWriter.getLive(key);
    if (liveRecord != null) {
      keyWriter.delete(key.toByteArray(), liveRecord, revision);
    }
    return liveRecord != null;
  }

  private void commitIfFull() {
    if (batch.isFull()) {
      batch.commit(0, 0);
      batch = store.newBatch();
    }
  }

  /// Commits the remaining changes. The store's applied index is still 0.
  public void finish() {
    store.view().latestRecords.endBulkLoad();
    batch.commit(0, 0);
  }
}
