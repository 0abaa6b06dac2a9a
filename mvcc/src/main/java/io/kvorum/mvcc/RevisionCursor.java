package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.RevisionEntries;
import io.kvorum.mvcc.rocks.StateView;
import java.util.Optional;

/// Iterates over the changes in a single revision, which can be arbitrarily large, in sub revision
/// order.
///
/// The changes remain readable until the cursor is closed, even if the revision is compacted
/// concurrently. The cursor holds files and the database open, so close it promptly. Not
/// thread-safe.
public final class RevisionCursor implements AutoCloseable {
  private final ReadTxn txn;
  private final RevisionEntries entries;
  private final PrevKvMode prevKvMode;

  /// Whether changes include the previous key-value.
  public enum PrevKvMode {
    INCLUDE,
    OMIT
  }

  private RevisionCursor(ReadTxn txn, RevisionEntries entries, PrevKvMode prevKvMode) {
    this.txn = txn;
    this.entries = entries;
    this.prevKvMode = prevKvMode;
  }

  /// Opens a cursor on `revision`, which must not exceed the current revision of `txn`. Takes
  /// ownership of `txn`, closing it with the cursor, or immediately if this throws
  /// [RevisionOutOfRangeException].
  static RevisionCursor open(ReadTxn txn, long revision, PrevKvMode prevKvMode) {
    RevisionCursor cursor =
        new RevisionCursor(txn, txn.pinnedState().view().openRevision(revision), prevKvMode);
    try {
      // Check after opening the iterators: files dropped from this point on remain readable.
      txn.checkNotCompacted(revision);
      return cursor;
    } catch (RevisionOutOfRangeException e) {
      cursor.close();
      throw e;
    }
  }

  /// Returns the compacted revision as of when the cursor was opened. The changes at that revision
  /// may have lost their previous key-values.
  public long compactedRevision() {
    return txn.pinnedState().state().compactedRevision();
  }

  /// Returns the next change, or empty at the end.
  public Optional<Change> next() {
    try {
      return txn.runReportingFailures(this::read);
    } catch (HistoryGapException e) {
      throw txn.reportDataLoss(e);
    }
  }

  private Optional<Change> read() {
    HistoryEntry entry = entries.next();
    if (entry == null) {
      return Optional.empty();
    }
    StateView view = txn.pinnedState().view();
    return Optional.of(
        switch (prevKvMode) {
          case INCLUDE -> HistoryReader.toChange(view, entries.table(), entry);
          case OMIT -> Change.load(view, entry.key(), entry.newRecord());
        });
  }

  @Override
  public void close() {
    entries.close();
    txn.close();
  }
}
