package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockLedger;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;

/// The writer state that outlives a batch: the applier's view of the database and its counters. It
/// is replaced whenever the database is. Confined to the `apply` thread.
final class ApplierView implements AutoCloseable {
  final StateDb db;
  final StateBatch rows;
  final BlockLedger blocks;
  final NewestRecords newest;
  private final RecentRecords recent;
  final Totals totals;
  final KeyChanges keys;

  ApplierView(StateDb db, StoreOptions options, StateRecord state) {
    this.db = db;
    RecordHash hash = new RecordHash();
    this.rows = new StateBatch(db, options.shortestRemovedRun());
    this.blocks = new BlockLedger(rows, options.blockTarget());
    this.recent = new RecentRecords(options.recentRecordsBytes());
    this.newest = new NewestRecords(rows, hash, recent);
    this.totals = new Totals(state);
    this.keys = new KeyChanges(rows, blocks, newest, hash, totals);
  }

  HeadKeys headKeys() {
    return new HeadKeys(rows, blocks.current(), recent, Long.MAX_VALUE);
  }

  /// Writes all pending changes and returns the number of bytes written.
  long write(StateRecord state) {
    blocks.store();
    return rows.write(state);
  }

  /// Pins the last written state for publication.
  Pin pin(StateRecord written, DecodedAuth auth) {
    return new Pin(written, db.pinnedView(), blocks.publish(), recent, auth);
  }

  /// Discards all changes since the last write.
  void revert(StateRecord written) {
    rows.abandon();
    blocks.revert();
    newest.clear();
    totals.reset(written);
  }

  @Override
  public void close() {
    rows.close();
  }
}
