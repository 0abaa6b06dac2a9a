package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryScan;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The key space of a view as of an earlier revision. All methods can throw
/// [io.kvorum.mvcc.rocks.HistoryGap] once that revision has been compacted.
///
/// @param head the current key space of the same view
/// @param end the first revision that is not visible; for a read at R, the end of revision R
/// @param reached the exclusive end of the view's history
/// @param newestDelete the main revision of the view's latest delete
record PastKeys(HeadKeys head, Revision end, Revision reached, long newestDelete)
    implements KeySpace {

  @Override
  public Optional<StoredRecord> get(byte[] key) {
    StoredRecord newest = newest(key);
    if (newest == null) {
      return Optional.empty();
    }
    return Optional.ofNullable(versions().at(key, newest, end));
  }

  private @Nullable StoredRecord newest(byte[] key) {
    byte[] value = head.view().get(Family.LATEST, key);
    if (value == null && end.main() <= newestDelete) {
      value = head.view().get(Family.DELETED, key);
    }
    return value == null ? null : StoredRecord.parse(value);
  }

  private HistoryTable history() {
    return new HistoryTable(head.view());
  }

  private Versions versions() {
    return new Versions(history());
  }

  @Override
  public LiveRows rows(KeyRange range) {
    return new PastRows(this, versions(), range);
  }

  /// Either subtracts the keys created since the read revision from the current count, or checks
  /// each key individually, whichever scans fewer rows (spec/mvcc.md §5).
  @Override
  public long count(KeyRange range) {
    long countAtHead = head.count(range);
    if (reached.main() - end.main() < countAtHead) {
      return countAtHead - netCreatesSince(range);
    }
    try (LiveRows rows = rows(range)) {
      return rows.countRest();
    }
  }

  private long netCreatesSince(KeyRange range) {
    byte[] from = range.startBytes();
    byte[] to = range.endBytes();
    long creates = 0;
    try (HistoryScan scan = history().scanUpTo(end.main(), reached.main(), reached.sub())) {
      for (HistoryEntry entry = scan.next(); entry != null; entry = scan.next()) {
        if (end.isAtOrBefore(entry.main(), entry.sub())
            && KeyRange.contains(from, to, entry.key())) {
          StoredRecord old = entry.old();
          creates += entry.next().isLive() ? 1 : 0;
          creates -= old != null && old.isLive() ? 1 : 0;
        }
      }
    }
    return creates;
  }
}
