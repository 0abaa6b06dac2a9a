package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// Iterates over history entries, verifying that none is missing (mvcc-R2). Main revisions must be
/// contiguous across the whole range, and sub revisions contiguous from 0; otherwise it throws
/// [HistoryGapException].
public final class HistoryIterator implements AutoCloseable {
  /// The first revision with a history entry. An empty store is at revision 1.
  private static final long FIRST_REVISION = 2;

  private final RowCursor rows;
  private final long lastMain;

  // The next row must be (mainRevision, subRevision) or, if that revision is complete,
  // (mainRevision + 1, 0).
  private long main;
  private int sub;
  private boolean started;

  HistoryIterator(StateView view, long from, long endMain, int endSub) {
    this(
        view.scan(
            ColumnFamily.HISTORY,
            KeyLayout.historyKey(Math.max(from, FIRST_REVISION), 0),
            KeyLayout.historyKey(endMain, endSub)),
        Math.max(from, FIRST_REVISION),
        endSub > 0 ? endMain : endMain - 1);
  }

  /// Wraps `rows`, which must be positioned at the first entry of `main`.
  HistoryIterator(RowCursor rows, long main, long lastMain) {
    this.rows = rows;
    this.main = main;
    this.lastMain = lastMain;
  }

  /// Returns the next entry, or `null` at the end.
  public @Nullable HistoryEntry next() {
    if (!rows.isValid()) {
      checkComplete();
      return null;
    }
    HistoryEntry entry = HistoryEntry.parse(rows.key(), rows.value());
    boolean isNextSub = entry.main() == main && entry.sub() == sub;
    boolean isNextMain = started && sub > 0 && entry.main() == main + 1 && entry.sub() == 0;
    if (!isNextSub && !isNextMain) {
      throw new HistoryGapException(main, sub);
    }
    main = entry.main();
    sub = entry.sub() + 1;
    started = true;
    rows.next();
    return entry;
  }

  private void checkComplete() {
    boolean empty = !started && main > lastMain;
    boolean complete = started && main == lastMain;
    if (!empty && !complete) {
      throw new HistoryGapException(main, sub);
    }
  }

  @Override
  public void close() {
    rows.close();
  }
}
