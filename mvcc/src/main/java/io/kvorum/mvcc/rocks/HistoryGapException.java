package io.kvorum.mvcc.rocks;

/// Thrown when a required history row is missing, due to either a concurrent compaction or data
/// loss. Check the latest compacted revision to distinguish the two (mvcc-R1, mvcc-R2).
public final class HistoryGapException extends RuntimeException {
  private final long mainRevision;

  HistoryGapException(long mainRevision, int subRevision) {
    super("history entry " + mainRevision + "." + subRevision + " is missing", null, false, false);
    this.mainRevision = mainRevision;
  }

  /// Returns the main revision of the missing row.
  public long mainRevision() {
    return mainRevision;
  }
}
