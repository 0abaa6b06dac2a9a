package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.HistorySlice;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.RevisionCursor.PrevKvMode;
import java.util.Optional;
import java.util.function.Supplier;

/// The store operations that unsynced watchers use to catch up. Thread-safe.
interface HistorySource {

  /// Returns the latest readable revision.
  long currentRevision();

  /// Reads the changes of `keys` in whole revisions starting at `fromRevision`, up to about
  /// `maxEvents` and `maxBytes`. Covers at least one revision, unless the first is too large to
  /// buffer. `fromRevision` must not exceed [#currentRevision()].
  ReadResult read(RangeSet keys, long fromRevision, int maxEvents, long maxBytes);

  /// Opens a revision of any size, which must not exceed [#currentRevision()].
  OpenResult open(long revision, PrevKvMode prevKvMode);

  /// The result of a read.
  sealed interface ReadResult {
    record Read(HistorySlice slice) implements ReadResult {}

    /// The requested revision has been compacted.
    record Compacted(long compactedRevision) implements ReadResult {}
  }

  /// The result of opening a revision.
  sealed interface OpenResult {
    /// The revision's changes. They remain readable until closed, even if the revision is compacted
    /// concurrently, and must be closed promptly. Not thread-safe.
    ///
    /// @param next returns the next change, or empty at the end
    /// @param isCompactedRevision if true, the changes may have lost their previous key-values
    record Changes(Supplier<Optional<Change>> next, Runnable close, boolean isCompactedRevision)
        implements OpenResult {}

    /// The revision has been compacted.
    record Compacted(long compactedRevision) implements OpenResult {}
  }
}
