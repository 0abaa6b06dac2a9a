package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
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
  /// With fewer later revisions, scanning them is cheaper than remembering a count.
  private static final int MIN_REVISIONS_TO_REMEMBER = 8;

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

  private HistoryTable history() {
    return new HistoryTable(current.view());
  }

  private VersionResolver newVersionResolver() {
    return new VersionResolver(history());
  }

  @Override
  public LiveKeyIterator iterator(KeyRange range) {
    return new HistoricalKeyIterator(this, newVersionResolver(), range);
  }

  @Override
  public long count(KeyRange range) {
    if (laterRevisions() < MIN_REVISIONS_TO_REMEMBER || range.isEmpty()) {
      return countFromScratch(range);
    }
    long count =
        pastCounts
            .findEnclosing(end, range)
            .flatMap(enclosing -> countFrom(enclosing, range))
            .orElseGet(() -> countFromScratch(range));
    pastCounts.add(end, range, count);
    return count;
  }

  private long laterRevisions() {
    return historyEnd.main() - end.main();
  }

  /// Subtracts the keys before the range, unless they are more than the later revisions.
  private Optional<Long> countFrom(PastCounts.Count enclosing, KeyRange range) {
    KeyRange before = new KeyRange(enclosing.start(), Optional.of(range.start()));
    try (var rows = new HistoricalKeyIterator(this, newVersionResolver(), before)) {
      long keys = before.isEmpty() ? 0 : rows.countUpTo(laterRevisions());
      return keys < laterRevisions() ? Optional.of(enclosing.keys() - keys) : Optional.empty();
    }
  }

  /// Either subtracts the keys created since the read revision from the current count, or checks
  /// each key individually, whichever scans fewer rows (spec/mvcc.md §5).
  private long countFromScratch(KeyRange range) {
    long currentCount = current.count(range);
    if (laterRevisions() < currentCount) {
      return currentCount - countNetCreations(range);
    }
    try (LiveKeyIterator rows = iterator(range)) {
      return rows.countRemaining();
    }
  }

  private long countNetCreations(KeyRange range) {
    byte[] from = range.startBytes();
    byte[] to = range.endBytes();
    long netCreations = 0;
    try (HistoryIterator iterator =
        history().scanUpTo(end.main(), historyEnd.main(), historyEnd.sub())) {
      for (HistoryEntry entry = iterator.next(); entry != null; entry = iterator.next()) {
        if (end.isAtOrBefore(entry.mainRevision(), entry.subRevision())
            && KeyRange.contains(from, to, entry.key())) {
          StoredRecord oldRecord = entry.oldRecord();
          netCreations += entry.newRecord().isLive() ? 1 : 0;
          netCreations -= oldRecord != null && oldRecord.isLive() ? 1 : 0;
        }
      }
    }
    return netCreations;
  }
}
