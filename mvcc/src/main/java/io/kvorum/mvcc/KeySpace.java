package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;

/// The live keys of a view at a given revision.
sealed interface KeySpace permits CurrentKeySpace, HistoricalKeySpace {
  Optional<StoredRecord> get(byte[] key);

  /// Returns an iterator over the live keys in `range`, in key order. The caller must close it
  /// before returning.
  LiveKeyIterator iterator(KeyRange range);

  long count(KeyRange range);
}
