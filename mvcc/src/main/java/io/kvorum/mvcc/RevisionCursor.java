package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGap;
import io.kvorum.mvcc.rocks.RevisionEntries;
import java.util.Optional;

/// Iterates over the changes in a single revision, which can be arbitrarily large, in sub revision
/// order.
///
/// The changes remain readable until the cursor is closed, even if the revision is compacted
/// concurrently. The cursor holds files and the database open, so close it promptly. Not
/// thread-safe.
public final class RevisionCursor implements AutoCloseable {
  private final ReadTxn pinned;
  private final RevisionEntries entries;
  private final Previous previous;

  /// Whether changes include the previous key-value.
  public enum Previous {
    READ,
    LEFT_OUT
  }

  private RevisionCursor(ReadTxn pinned, RevisionEntries entries, Previous previous) {
    this.pinned = pinned;
    this.entries = entries;
    this.previous = previous;
  }

  /// Opens a cursor on `revision`, which must not exceed the current revision of `pinned`. Takes
  /// ownership of `pinned`, closing it with the cursor, or immediately if this throws
  /// [RevisionRefused].
  static RevisionCursor open(ReadTxn pinned, long revision, Previous previous) {
    RevisionCursor cursor =
        new RevisionCursor(pinned, pinned.pin().view().revision(revision), previous);
    try {
      // Check after opening the iterators: files dropped from this point on remain readable.
      pinned.checkNotCompacted(revision);
      return cursor;
    } catch (RevisionRefused refused) {
      cursor.close();
      throw refused;
    }
  }

  /// Returns the next change, or empty at the end.
  public Optional<Change> next() {
    try {
      return pinned.reporting(this::read);
    } catch (HistoryGap gap) {
      throw pinned.lost(gap);
    }
  }

  private Optional<Change> read() {
    HistoryEntry entry = entries.next();
    if (entry == null) {
      return Optional.empty();
    }
    return Optional.of(
        switch (previous) {
          case READ -> HistoryReader.change(entries.table(), entry);
          case LEFT_OUT -> HistoryReader.changeAlone(entry);
        });
  }

  @Override
  public void close() {
    entries.close();
    pinned.close();
  }
}
