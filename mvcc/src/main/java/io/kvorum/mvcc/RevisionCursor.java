package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGap;
import io.kvorum.mvcc.rocks.RevisionEntries;
import java.util.Optional;

/// The changes of one revision in sub order, read one by one, because there may be any number of
/// them.
///
/// All of them can be read until the cursor is closed, even if the revision is compacted meanwhile.
/// The cursor keeps files and the database open, so it must be closed soon. Used by one thread at a
/// time.
public final class RevisionCursor implements AutoCloseable {
  private final ReadTxn pinned;
  private final RevisionEntries entries;
  private final Previous previous;

  /// Whether each change comes with the pair before it.
  public enum Previous {
    READ,
    LEFT_OUT
  }

  private RevisionCursor(ReadTxn pinned, RevisionEntries entries, Previous previous) {
    this.pinned = pinned;
    this.entries = entries;
    this.previous = previous;
  }

  /// Opens the changes of `revision`, which must not be above the head of `pinned`. The cursor
  /// closes `pinned` when it is closed itself, or at once when this throws [RevisionRefused].
  static RevisionCursor open(ReadTxn pinned, long revision, Previous previous) {
    RevisionCursor cursor =
        new RevisionCursor(pinned, pinned.pin().view().revision(revision), previous);
    try {
      // Checked only here, because files that are dropped from here on stay readable.
      pinned.checkNotCompacted(revision);
      return cursor;
    } catch (RevisionRefused refused) {
      cursor.close();
      throw refused;
    }
  }

  /// The next change; none at the end.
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
