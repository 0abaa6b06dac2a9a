package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The key space of a view as of an earlier revision. All methods can throw
/// [io.kvorum.mvcc.rocks.HistoryGapException] once that revision has been compacted.
///
/// @param current the current key space of the same view
/// @param end the first revision that is not visible; for a read at R, the end of revision R
/// @param historyEnd the exclusive end of the view's history
/// @param lastDeleteRevision the main revision of the view's latest delete
record HistoricalKeySpace(
    CurrentKeySpace current,
    Revision end,
    Revision historyEnd,
    long lastDeleteRevision,
    PastCounts pastCounts)
    implements KeySpace {
  @Override
  public Optional<StoredRecord> get(byte[] key) {
    StoredRecord latest = latestRecord(key);
    if (latest == null) {
      return Optional.empty();
    }
    return Optional.ofNullable(newVersionResolver().resolve(key, latest, end));
  }

  private @Nullable StoredRecord latestRecord(byte[] key) {
    byte[] value = current.view().get(ColumnFamily.LATEST, key);
    if (value == null && end.main() <= lastDeleteRevision) {
      value = current.view().get(ColumnFamily.DELETED, key);
    }
    return value == null ? null : StoredRecord.parse(value);
  }

  @Override
  public StateView view() {
    return current.view();
  }

  @Override
  public BlockCounts counts() {
    return current.counts();
  }

  /// Scans the view's history from the start of the main revision of [#end].
  HistoryIterator scanLaterRevisions() {
    return new HistoryTable(view()).scanUpTo(end.main(), historyEnd.main(), historyEnd.sub());
  }

  private VersionResolver newVersionResolver() {
    return new VersionResolver(new HistoryTable(view()));
  }

  @Override
  public HistoricalKeyIterator iterator(KeyRange range) {
    return new HistoricalKeyIterator(this, newVersionResolver(), range);
  }

  @Override
  public long count(KeyRange range) {
    if (range.isEmpty()) {
      return 0;
    }
    try (PastKeyCounter counter = new PastKeyCounter(this, range)) {
      long count =
          pastCounts.findEnclosing(end, range).map(counter::countFrom).orElseGet(counter::count);
      pastCounts.add(end, range, count);
      return count;
    }
  }
}
