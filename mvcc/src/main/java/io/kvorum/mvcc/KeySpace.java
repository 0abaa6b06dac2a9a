package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;

/// The live keys of a view at a given revision.
sealed interface KeySpace permits CurrentKeySpace, HistoricalKeySpace {
  Optional<StoredRecord> get(byte[] key);

  /// Returns an iterator over the live keys in `range`, in key order. The caller must close it
  /// before returning.
  LiveKeyIterator iterator(KeyRange range);

  long count(KeyRange range);

  /// Returns the blocks of the view's current keys. At an earlier revision, they are only a guide.
  BlockCounts counts();

  /// Returns the view that holds the records' large values.
  StateView view();

  /// Returns the key-value for a record of this key space. Loads the value only if the projection
  /// includes it.
  default StoredKeyValue project(byte[] key, StoredRecord record, Projection projection) {
    return switch (projection) {
      case FULL -> StoredKeyValue.load(view(), key, record);
      case METADATA -> StoredKeyValue.of(key, record, ByteString.EMPTY);
      case KEYS_ONLY, COUNT_ONLY -> StoredKeyValue.of(key, record, ByteString.EMPTY).keyOnly();
    };
  }
}
