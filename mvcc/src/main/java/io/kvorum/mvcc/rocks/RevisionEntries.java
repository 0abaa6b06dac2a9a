package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The history entries of one main revision. They remain readable until this is closed, even if
/// compaction drops their files, because a RocksDB iterator pins its files, whereas a snapshot does
/// not.
///
/// Not thread-safe. Must be closed before the view that created it.
public final class RevisionEntries implements AutoCloseable {
  private final HistoryScan scan;
  private final DbCursor single;
  private final HistoryTable table = new HistoryTable(new SingleRows());

  RevisionEntries(DbCursor all, DbCursor single, long main) {
    this.scan = new HistoryScan(all, main, main);
    this.single = single;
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
    single.close();
  }

  private final class SingleRows implements StateView {
    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
      single.seek(key);
      return single.isValid() && Arrays.equals(single.key(), key) ? single.value() : null;
    }

    @Override
    public RowCursor scan(Family family, byte[] from, byte @Nullable [] end) {
      throw new UnsupportedOperationException("only point lookups are supported");
    }
  }
}
