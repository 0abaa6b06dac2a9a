package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// Iterates over history entries from newest to oldest. Like [HistoryIterator], it throws
/// [HistoryGapException] rather than skip a missing entry (mvcc-R2). It steps over
/// [SkippedRevisions].
public final class ReverseHistoryIterator implements AutoCloseable {
  private final StateView view;
  private final DbCursor rows;
  private final long firstRevision;

  // The next row must immediately precede (mainRevision, subRevision).
  private long mainRevision;
  private int subRevision;

  /// Wraps `rows`, which must end just before (`endRevision`, `endSubRevision`).
  ReverseHistoryIterator(
      StateView view, DbCursor rows, long firstRevision, long endRevision, int endSubRevision) {
    this.view = view;
    this.rows = rows;
    this.firstRevision = Math.max(firstRevision, HistoryIterator.FIRST_REVISION);
    this.mainRevision = endRevision;
    this.subRevision = endSubRevision;
    rows.seekToLast();
  }

  /// Returns the next older entry, or `null` at the end.
  public @Nullable HistoryEntry next() {
    long expectedRevision = subRevision > 0 ? mainRevision : mainRevision - 1;
    if (expectedRevision < firstRevision) {
      return null;
    }
    HistoryEntry entry = rows.isValid() ? HistoryEntry.parse(rows.key(), rows.value()) : null;
    if (entry == null || entry.mainRevision() != expectedRevision) {
      expectedRevision = SkippedRevisions.read(view).lastUsed(expectedRevision);
      if (expectedRevision < firstRevision) {
        return null;
      }
    }
    if (entry == null
        || entry.mainRevision() != expectedRevision
        || (subRevision > 0 && entry.subRevision() != subRevision - 1)) {
      throw new HistoryGapException(expectedRevision, Math.max(0, subRevision - 1));
    }
    mainRevision = entry.mainRevision();
    subRevision = entry.subRevision();
    rows.previous();
    return entry;
  }

  @Override
  public void close() {
    rows.close();
  }
}
