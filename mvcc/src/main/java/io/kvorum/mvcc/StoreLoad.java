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

/// Fills a new store with the keys of another one: first the pairs of its compacted revision, then
/// every later change in its order (spec/mvcc.md §11.6).
///
/// The same code makes these changes and those of commands, so the store counts and hashes like one
/// that has applied the same history. Only the way into the database is shorter. Used by one
/// thread.
public final class StoreLoad implements AutoCloseable {
  private static final long OTHER_BYTES = 32 << 20; // of the heap that everything else needs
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
  /// @param compacted the compacted revision with which the store begins; −1 for none
  /// @param spread some of the keys that will be there, one in about 500. They divide the store
  ///   into the blocks in which it counts its keys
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
            new NewestRecords(rows, hash, new RecentRecords(0)), // `rows` has them in memory
            hash,
            totals);
    totals.compacted = compacted;
    totals.head = Math.max(totals.head, compacted);
    if (compacted >= FIRST_ENTRY) {
      // History must not begin with a gap, and the events of this revision may be gone. Nobody can
      // watch the empty key.
      keys.restoreDelete(ByteString.EMPTY, compacted);
    }
  }

  /// Adds a pair that was live at the compacted revision, with its revisions and its version. A
  /// later one of the same key replaces it.
  public void keep(KeyValue pair) {
    checkKept(pair.modRevision());
    keys.restore(pair);
  }

  /// Removes a key that was deleted at `revision`, and keeps the event if that is the compacted
  /// revision.
  public void keepDelete(ByteString key, long revision) {
    checkKept(revision);
    keys.restoreDelete(key, revision);
  }

  private void checkKept(long revision) {
    Invariant.check(
        revision <= totals.compacted && totals.head == Math.max(1, totals.compacted),
        "revision %d cannot be kept after revision %d",
        revision,
        totals.head);
  }

  /// Makes a put again. Returns the new pair.
  ///
  /// @param at after all changes so far, without a gap
  public KeyValue put(Revision at, ByteString key, ByteString value, long lease) {
    totals.head = at.main();
    return KeyValue.of(key, keys.put(key.toByteArray(), value, lease, at).next());
  }

  /// Makes a delete again. Returns whether the key was live.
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

  /// Completes the store durably, and opens it. It has applied no log entry.
  public MvccStore finish() {
    MetaTable.putState(rows, totals.toRecord(0, 0));
    blocks.store(rows);
    rows.finish();
    rows.close();
    MvccStore store = new MvccStore(db, options);
    isFinished = true;
    return store;
  }

  /// Closes the database, unless it belongs to a store by now.
  @Override
  public void close() {
    if (!isFinished) {
      rows.close();
      db.close();
    }
  }
}
