package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.BulkRowWriter;
import io.kvorum.mvcc.rocks.FixedBlockCounter;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.nio.file.Path;
import java.util.NavigableSet;

/// Bulk-loads a new store from another store's data: first the key-values at its compacted
/// revision, then all later changes in order (spec/mvcc.md §11.6).
///
/// Changes go through the same code as regular commands, so the counters and hashes match those of
/// a store that applied the same history. Only the write path into RocksDB differs. Not
/// thread-safe.
public final class BulkLoader implements AutoCloseable {
  private static final long RESERVED_HEAP_BYTES = 32 << 20; // heap reserved for other uses
  private static final long MIN_BUFFER_BYTES = 1 << 20;
  private static final long FIRST_HISTORY_REVISION = 2;

  private final StateDb db;
  private final StoreOptions options;
  private final FixedBlockCounter blocks;
  private final BulkRowWriter rows;
  private final StoreCounters counters = new StoreCounters(StateRecord.EMPTY);
  private final KeyWriter keyWriter;
  private boolean isFinished;

  /// @param directory must not contain a store
  /// @param compactedRevision the initial compacted revision, or −1 for none
  /// @param sampleKeys a sample of about one in 500 keys, used as the boundaries of the key count
  ///   blocks
  public BulkLoader(
      Path directory,
      StoreOptions options,
      long compactedRevision,
      NavigableSet<byte[]> sampleKeys) {
    this(
        directory,
        options,
        compactedRevision,
        sampleKeys,
        Math.max(MIN_BUFFER_BYTES, (Runtime.getRuntime().maxMemory() - RESERVED_HEAP_BYTES) / 2));
  }

  BulkLoader(
      Path directory,
      StoreOptions options,
      long compactedRevision,
      NavigableSet<byte[]> sampleKeys,
      long memoryBytes) {
    this.options = options;
    this.db = MvccStore.database(directory, options);
    this.rows = new BulkRowWriter(db, memoryBytes);
    this.blocks = new FixedBlockCounter(sampleKeys);
    RecordHasher hasher = new RecordHasher();
    this.keyWriter =
        new KeyWriter(
            rows,
            blocks,
            new LatestRecordLookup(rows, hasher, new RecordCache(0)), // `rows` already caches them
            hasher,
            counters);
    counters.compactedRevision = compactedRevision;
    counters.currentRevision = Math.max(counters.currentRevision, compactedRevision);
    if (compactedRevision >= FIRST_HISTORY_REVISION) {
      // History must not start with a gap, and this revision's events may be gone. Use the empty
      // key, which cannot be watched, as a placeholder.
      keyWriter.restoreDelete(ByteString.EMPTY, compactedRevision);
    }
  }

  /// Restores a key-value that was live at the compacted revision, preserving its revisions and
  /// version. A later call for the same key overwrites it.
  public void restore(KeyValue kv) {
    checkRestorable(kv.modRevision());
    keyWriter.restore(kv);
  }

  /// Removes a key that was deleted at `revision`, retaining the event if that is the compacted
  /// revision.
  public void restoreDelete(ByteString key, long revision) {
    checkRestorable(revision);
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
  public KeyValue put(Revision revision, ByteString key, ByteString value, long lease) {
    counters.currentRevision = revision.main();
    return KeyValue.of(key, keyWriter.put(key.toByteArray(), value, lease, revision).newRecord());
  }

  /// Replays a delete and returns whether the key was live.
  ///
  /// @param revision see [#put]
  public boolean delete(Revision revision, ByteString key) {
    counters.currentRevision = revision.main();
    StoredRecord liveRecord = keyWriter.getLive(key);
    if (liveRecord != null) {
      keyWriter.delete(key.toByteArray(), liveRecord, revision);
    }
    return liveRecord != null;
  }

  /// Makes the store durable and opens it, with no log entries applied.
  public MvccStore finish() {
    MetaTable.putState(rows, counters.toRecord(0, 0));
    blocks.writeTo(rows);
    rows.finish();
    rows.close();
    MvccStore store = new MvccStore(db, options);
    isFinished = true;
    return store;
  }

  /// Closes the database, unless [#finish] has transferred it to a store.
  @Override
  public void close() {
    if (!isFinished) {
      rows.close();
      db.close();
    }
  }
}
