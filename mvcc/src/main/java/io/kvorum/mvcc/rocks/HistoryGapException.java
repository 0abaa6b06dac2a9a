package io.kvorum.mvcc.rocks;

/// Thrown when a required history row is missing, due to either a concurrent compaction or data
/// loss. Check the latest compacted revision to distinguish the two (mvcc-R1, mvcc-R2).
public final class HistoryGapException extends RuntimeException {
  private final long main;

  HistoryGapException(long main, int sub) {
    super("history entry " + main + "." + sub + " is missing", null, false, false);
    this.main = main;
  }

  /// Returns the main revision of the missing row.
  public long main() {
    return main;
  }
}
