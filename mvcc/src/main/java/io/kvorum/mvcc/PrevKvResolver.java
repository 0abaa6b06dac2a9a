package io.kvorum.mvcc;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Resolves the `prev_kv` of a watch event: the key's live key-value before the revision
/// (spec/mvcc.md §6).
final class PrevKvResolver {
  private PrevKvResolver() {}

  /// Returns the live record, or `null` if there is none.
  ///
  /// @param newRecord the new record; a newly created key has no previous key-value
  /// @param oldRecord the record it replaced. Records written in the same revision are skipped,
  ///   because watchers see a revision atomically
  static @Nullable StoredRecord resolve(
      HistoryTable history, StoredRecord newRecord, @Nullable StoredRecord oldRecord) {
    if (newRecord.version() == 1) {
      return null;
    }
    StoredRecord previous = oldRecord;
    int subRevision = newRecord.modSubRevision();
    while (previous != null && previous.modRevision() == newRecord.modRevision()) {
      Invariant.check(
          previous.modSubRevision() < subRevision,
          "change %d.%d replaced change %d of the same revision",
          newRecord.modRevision(),
          subRevision,
          previous.modSubRevision());
      subRevision = previous.modSubRevision();
      previous = history.entry(previous.modRevision(), previous.modSubRevision()).oldRecord();
    }
    return previous != null && previous.isLive() ? previous : null;
  }

  /// Converts a result of [#resolve] to a key-value, loading a large value from `view`.
  static Optional<StoredKeyValue> load(
      StateView view, byte[] key, @Nullable StoredRecord previous) {
    return previous == null
        ? Optional.empty()
        : Optional.of(StoredKeyValue.load(view, key, previous));
  }
}
