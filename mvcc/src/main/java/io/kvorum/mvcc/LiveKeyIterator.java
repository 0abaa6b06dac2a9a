package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StoredRecord;

/// An iterator over the live keys in a range at a given revision, in key order. The caller must
/// close it before returning.
interface LiveKeyIterator extends AutoCloseable {
  /// Advances to the next live key. Returns false if there is none.
  boolean next();

  byte[] key();

  StoredRecord record();

  @Override
  void close();
}
