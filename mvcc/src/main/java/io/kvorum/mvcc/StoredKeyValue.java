package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;

/// A key-value at a given revision, as seen by clients.
///
/// @param createRevision the revision at which this generation of the key was created
/// @param modRevision the revision of the last modification
/// @param version the number of puts in this generation, starting at 1
/// @param lease the ID of the attached lease, or 0 for none
public record StoredKeyValue(
    ByteString key,
    ByteString value,
    long createRevision,
    long modRevision,
    long version,
    long lease) {
  /// The store gives each value of at least this size an array of its own.
  public static final int LARGE_VALUE_BYTES = ValueTable.MIN_VALUE_BYTES;

  /// Returns the key-value of a live record, loading a large value from `view`.
  public static StoredKeyValue load(StateView view, byte[] key, StoredRecord record) {
    return of(key, record, ValueTable.get(view, record));
  }

  static StoredKeyValue of(byte[] key, StoredRecord record, ByteString value) {
    return new StoredKeyValue(
        UnsafeByteOperations.unsafeWrap(key),
        value,
        record.createRevision(),
        record.modRevision(),
        record.version(),
        record.lease());
  }

  /// Returns the key-value for a DELETE event.
  public static StoredKeyValue tombstone(ByteString key, long revision) {
    return new StoredKeyValue(key, ByteString.EMPTY, 0, revision, 0, 0);
  }

  StoredKeyValue withoutValue() {
    return new StoredKeyValue(key, ByteString.EMPTY, createRevision, modRevision, version, lease);
  }

  /// Strips the value and lease for a `keys_only` response (etcd API, since 3.7).
  StoredKeyValue keyOnly() {
    return new StoredKeyValue(key, ByteString.EMPTY, createRevision, modRevision, version, 0);
  }
}
