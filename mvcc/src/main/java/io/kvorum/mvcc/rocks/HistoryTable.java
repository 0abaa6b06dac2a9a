package io.kvorum.mvcc.rocks;

/// Accessors for the `history` column family, which holds every change since the compacted revision
/// in revision order. Each entry contains the new record and the one it replaced.
public final class HistoryTable {
  private final StateView view;

  public HistoryTable(StateView view) {
    this.view = view;
  }

  /// Returns the entry at (`mainRevision`, `subRevision`). Throws [HistoryGapException] if it is
  /// missing.
  public HistoryEntry entry(long mainRevision, int subRevision) {
    byte[] rowKey = KeyLayout.historyKey(mainRevision, subRevision);
    byte[] value = view.get(ColumnFamily.HISTORY, rowKey);
    if (value == null) {
      throw new HistoryGapException(mainRevision, subRevision);
    }
    return HistoryEntry.parse(rowKey, value);
  }

  /// Scans the main revisions `[from, last]`. Revision 1 has no entries.
  public HistoryIterator scan(long from, long last) {
    return scan(from, 0, last);
  }

  /// Like [#scan(long, long)], from a sub revision on, which can be the one after the last.
  public HistoryIterator scan(long from, int fromSubRevision, long last) {
    return new HistoryIterator(view, from, fromSubRevision, last + 1, 0);
  }

  /// Scans from main revision `from` up to (`endRevision`, `endSubRevision`), exclusive. The
  /// applier needs this bound because a crash can leave rows beyond its current position (mvcc-W3).
  public HistoryIterator scanUpTo(long from, long endRevision, int endSubRevision) {
    return new HistoryIterator(view, from, 0, endRevision, endSubRevision);
  }
}
