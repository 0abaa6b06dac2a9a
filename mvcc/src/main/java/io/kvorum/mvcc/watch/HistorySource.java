package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.HistoryEvent;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.HistorySlice;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.Revision;
import java.util.OptionalLong;
import java.util.function.Predicate;

/// The store operations that unsynced watchers use to catch up. Thread-safe.
interface HistorySource {

  /// Returns the latest readable revision.
  long currentRevision();

  /// Reads the changes of `keys` in whole revisions starting at `fromRevision`, up to about
  /// `maxEvents` and `maxBytes`. Covers at least one revision, unless the first is too large to
  /// buffer. `fromRevision` must not exceed [#currentRevision()].
  ReadResult read(RangeSet keys, long fromRevision, int maxEvents, long maxBytes);

  /// Visits the changes from `from` through `lastRevision`, which must not exceed
  /// [#currentRevision()], until the visitor returns false. Returns the compacted revision if they
  /// are gone, even if some have been visited.
  OptionalLong forEachEvent(
      Revision from, long lastRevision, PrevKvMode prevKvMode, Predicate<HistoryEvent> visitor);

  /// Returns the oldest revision that has its events, which can lack their previous key-values.
  long retainedRevision();

  /// The result of a read.
  sealed interface ReadResult {
    record Read(HistorySlice slice) implements ReadResult {}

    /// The requested revision has been compacted.
    record Compacted(long compactedRevision) implements ReadResult {}
  }
}
