package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;

/// The live keys of a view at a given revision.
sealed interface KeySpace permits CurrentKeySpace, HistoricalKeySpace {
  Optional<StoredRecord> get(byte[] key);

  /// Returns an iterator over the live keys in `range`, in key order. It must be closed by the
  /// method that opened it.
  LiveKeyIterator iterator(KeyRange range);

  long count(KeyRange range);
}
