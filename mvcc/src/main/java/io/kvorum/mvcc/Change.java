package io.kvorum.mvcc;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A change to a single key, as seen by watchers.
///
/// @param keyValue the new key-value for a PUT; for a DELETE, only the key and mod revision are set
/// @param previous the live key-value before this revision, even if the revision modifies the key
///   twice
public record Change(Kind kind, KeyValue keyValue, Optional<KeyValue> previous) {
  /// The event type.
  public enum Kind {
    PUT,
    DELETE
  }

  /// Builds the change that wrote `record`, loading large values from `view`.
  ///
  /// @param previous see [PrevKvResolver]
  public static Change load(
      StateView view, byte[] key, StoredRecord record, @Nullable StoredRecord previous) {
    Optional<KeyValue> previousKv =
        previous == null ? Optional.empty() : Optional.of(KeyValue.load(view, key, previous));
    return record.isLive()
        ? new Change(Kind.PUT, KeyValue.load(view, key, record), previousKv)
        : new Change(
            Kind.DELETE,
            KeyValue.tombstone(UnsafeByteOperations.unsafeWrap(key), record.modRevision()),
            previousKv);
  }
}
