package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import org.jspecify.annotations.Nullable;

/// Iterates over the live keys at a view's current revision. The `latest` column family holds
/// exactly one row per live key.
final class CurrentKeyIterator implements LiveKeyIterator {
  private static final byte[] EMPTY_KEY = {};

  private final RowCursor rows;
  private boolean started;
  private byte[] key = EMPTY_KEY;
  private @Nullable StoredRecord record;

  CurrentKeyIterator(StateView view, KeyRange range) {
    this.rows = view.scan(ColumnFamily.LATEST, range.startBytes(), range.endBytes());
  }

  @Override
  public boolean next() {
    if (started) {
      rows.next();
    }
    started = true;
    record = null;
    if (!rows.isValid()) {
      return false;
    }
    key = rows.key();
    return true;
  }

  @Override
  public byte[] key() {
    return key;
  }

  @Override
  public StoredRecord record() {
    StoredRecord current = record;
    if (current == null) {
      current = StoredRecord.parse(rows.value());
      record = current;
    }
    return current;
  }

  @Override
  public void close() {
    rows.close();
  }
}
