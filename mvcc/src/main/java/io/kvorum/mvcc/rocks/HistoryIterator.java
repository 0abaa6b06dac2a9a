package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// Iterates over history entries, verifying that none is missing (mvcc-R2). Main revisions must be
/// contiguous across the whole range, and sub revisions contiguous from 0; otherwise it throws
/// [HistoryGapException].
public final class HistoryIterator implements AutoCloseable {
  /// The first revision with a history entry. An empty store is at revision 1.
  static final long FIRST_REVISION = 2;

  private final RowCursor rows;
  private final long lastRevision;

  // The next row must be (mainRevision, subRevision) or, if that revision is complete,
  // (mainRevision + 1, 0).
  private long mainRevision;
  private int subRevision;
  private boolean started;

  HistoryIterator(
      StateView view, long from, int fromSubRevision, long endRevision, int endSubRevision) {
    this.mainRevision = Math.max(from, FIRST_REVISION);
    this.subRevision = fromSubRevision;
    this.started = fromSubRevision > 0;
    this.lastRevision = endSubRevision > 0 ? endRevision : endRevision - 1;
    this.rows =
        view.scan(
            ColumnFamily.HISTORY,
            KeyLayout.historyKey(mainRevision, fromSubRevision),
            KeyLayout.historyKey(endRevision, endSubRevision));
  }

  /// Returns the next entry, or `null` at the end.
  public @Nullable HistoryEntry next() {
    if (!rows.isValid()) {
      checkComplete();
      return null;
    }
    HistoryEntry entry = HistoryEntry.parse(rows.key(), rows.value());
    boolean continuesRevision =
        entry.mainRevision() == mainRevision && entry.subRevision() == subRevision;
    boolean startsNextRevision =
        started
            && subRevision > 0
            && entry.mainRevision() == mainRevision + 1
            && entry.subRevision() == 0;
    if (!continuesRevision && !startsNextRevision) {
      throw new HistoryGapException(mainRevision, subRevision);
    }
    mainRevision = entry.mainRevision();
    subRevision = entry.subRevision() + 1;
    started = true;
    rows.next();
    return entry;
  }

  private void checkComplete() {
    boolean empty = !started && mainRevision > lastRevision;
    boolean complete = started && mainRevision == lastRevision;
    if (!empty && !complete) {
      throw new HistoryGapException(mainRevision, subRevision);
    }
  }

  @Override
  public void close() {
    rows.close();
  }
}
