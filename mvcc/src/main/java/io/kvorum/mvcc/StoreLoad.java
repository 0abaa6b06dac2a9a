package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.BulkRows;
import io.kvorum.mvcc.rocks.FixedBlocks;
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
public final class StoreLoad implements AutoCloseable {
  private static final long OTHER_BYTES = 32 << 20; // heap left for everything else
  private static final long FEWEST_BYTES = 1 << 20;
  private static final long FIRST_ENTRY = 2;

  private final StateDb db;
  private final StoreOptions options;
  private final FixedBlocks blocks;
  private final BulkRows rows;
  private final Totals totals = new Totals(StateRecord.EMPTY);
  private final KeyChanges keys;
  private boolean isFinished;

  /// @param directory must not contain a store
  /// @param compacted the initial compacted revision, or −1 for none
  /// @param spread a sample of about one in 500 keys, used as the boundaries of the key count
  ///   blocks
  public StoreLoad(
      Path directory, StoreOptions options, long compacted, NavigableSet<byte[]> spread) {
    this(
        directory,
        options,
        compacted,
        spread,
        Math.max(FEWEST_BYTES, (Runtime.getRuntime().maxMemory() - OTHER_BYTES) / 2));
  }

  StoreLoad(
      Path directory,
      StoreOptions options,
      long compacted,
      NavigableSet<byte[]> spread,
      long memoryBytes) {
    this.options = options;
    this.db = MvccStore.database(directory, options);
    this.rows = new BulkRows(db, memoryBytes);
    this.blocks = new FixedBlocks(spread);
    RecordHash hash = new RecordHash();
    this.keys =
        new KeyChanges(
            rows,
            blocks,
            new NewestRecords(rows, hash, new RecentRecords(0)), // `rows` already caches them
            hash,
            totals);
    totals.compacted = compacted;
    totals.head = Math.max(totals.head, compacted);
    if (compacted >= FIRST_ENTRY) {
      // History must not start with a gap, and this revision's events may be gone. Use the empty
      // key, which cannot be watched, as a placeholder.
      keys.restoreDelete(ByteString.EMPTY, compacted);
    }
  }

  /// Restores a key-value that was live at the compacted revision, preserving its revisions and
  /// version. A later call for the same key overwrites it.
  public void keep(KeyValue pair) {
    checkKept(pair.modRevision());
    keys.restore(pair);
  }

  /// Removes a key that was deleted at `revision`, retaining the event if that is the compacted
  /// revision.
  public void keepDelete(ByteString key, long revision) {
    checkKept(revision);
    keys.restoreDelete(key, revision);
  }

  private void checkKept(long revision) {
    Invariant.check(
        revision <= totals.compacted && totals.head == Math.max(1, totals.compacted),
        "revision %d cannot be restored after revision %d",
        revision,
        totals.head);
  }

  /// Replays a put and returns the new key-value.
  ///
  /// @param at must immediately follow the previous change
  public KeyValue put(Revision at, ByteString key, ByteString value, long lease) {
    totals.head = at.main();
    return KeyValue.of(key, keys.put(key.toByteArray(), value, lease, at).next());
  }

  /// Replays a delete and returns whether the key was live.
  ///
  /// @param at as for [#put]
  public boolean delete(Revision at, ByteString key) {
    totals.head = at.main();
    StoredRecord live = keys.live(key);
    if (live != null) {
      keys.delete(key.toByteArray(), live, at);
    }
    return live != null;
  }

  /// Makes the store durable and opens it, with no log entries applied.
  public MvccStore finish() {
    MetaTable.putState(rows, totals.toRecord(0, 0));
    blocks.store(rows);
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
