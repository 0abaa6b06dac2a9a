package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.Optional;

/// A change to a single key, as seen by watchers.
///
/// @param keyValue the new key-value for a PUT; for a DELETE, only the key and mod revision are set
/// @param previous the live key-value before this revision, even if the revision modifies the key
///   twice
public record Change(Kind kind, StoredKeyValue keyValue, Optional<StoredKeyValue> previous) {
  /// The event type.
  public enum Kind {
    PUT,
    DELETE
  }

  /// Returns the change that wrote `record`, without the previous key-value. A large value is
  /// loaded from `view`.
  public static Change load(StateView view, byte[] key, StoredRecord record) {
    return of(key, record, ValueTable.get(view, record), Optional.empty());
  }

  /// Returns the change that wrote `record`, whose value is `value`.
  public static Change of(
      byte[] key, StoredRecord record, ByteString value, Optional<StoredKeyValue> previous) {
    return record.isLive()
        ? new Change(Kind.PUT, StoredKeyValue.of(key, record, value), previous)
        : new Change(
            Kind.DELETE,
            StoredKeyValue.tombstone(UnsafeByteOperations.unsafeWrap(key), record.modRevision()),
            previous);
  }
}
