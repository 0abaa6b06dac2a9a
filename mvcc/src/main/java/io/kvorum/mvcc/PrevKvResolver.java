package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Resolves the `prev_kv` of a watch event: the key's live key-value before the revision
/// (spec/mvcc.md §6).
final class PrevKvResolver {
  private PrevKvResolver() {}

  /// @param next the new record; a newly created key has no previous key-value
  /// @param old the record it replaced. Records written in the same revision are skipped, because
  ///   watchers see a revision atomically
  static Optional<KeyValue> resolve(
      HistoryTable history, ByteString key, StoredRecord next, @Nullable StoredRecord old) {
    if (next.version() == 1) {
      return Optional.empty();
    }
    StoredRecord before = old;
    int sub = next.modSub();
    while (before != null && before.modMain() == next.modMain()) {
      Invariant.check(
          before.modSub() < sub,
          "change %d.%d replaced change %d of the same revision",
          next.modMain(),
          sub,
          before.modSub());
      sub = before.modSub();
      before = history.entry(before.modMain(), before.modSub()).oldRecord();
    }
    return before != null && before.isLive()
        ? Optional.of(KeyValue.of(key, before))
        : Optional.empty();
  }
}
