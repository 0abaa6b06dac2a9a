package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The history entries of one main revision. They remain readable until this is closed, even if
/// compaction drops their files, because a RocksDB iterator pins its files, whereas a snapshot does
/// not.
///
/// Not thread-safe. Must be closed before the view that created it.
public final class RevisionEntries implements AutoCloseable {
  private final HistoryIterator scan;
  private final DbCursor lookupCursor;
  private final HistoryTable table = new HistoryTable(new PointLookupView());

  RevisionEntries(DbCursor scanCursor, DbCursor lookupCursor, long revision) {
    this.scan = new HistoryIterator(scanCursor, revision, revision);
    this.lookupCursor = lookupCursor;
  }

  /// Returns the next entry in sub revision order, or `null` at the end.
  public @Nullable HistoryEntry next() {
    return scan.next();
  }

  /// Returns a table for point lookups within this revision.
  public HistoryTable table() {
    return table;
  }

  @Override
  public void close() {
    scan.close();
    lookupCursor.close();
  }

  private final class PointLookupView implements StateView {
    @Override
    public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
      lookupCursor.seek(key);
      return lookupCursor.isValid() && Arrays.equals(lookupCursor.key(), key)
          ? lookupCursor.value()
          : null;
    }

    @Override
    public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
      throw new UnsupportedOperationException("only point lookups are supported");
    }
  }
}
