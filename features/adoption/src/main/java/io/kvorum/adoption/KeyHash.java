package io.kvorum.adoption;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.replica.kv.RangeConverter;
import java.util.zip.CRC32C;

/// Hashes the keys and values that exist at a revision, so that voters can compare their data
/// before an adoption. Unlike that of HashKV, the result does not depend on how far a member has
/// compacted.
final class KeyHash {
  private static final int PAGE_KEYS = 1_000;
  private static final int PAGE_BYTES = 1 << 20;

  private KeyHash() {}

  /// Returns the hash, which is never 0, or 0 if the store does not have that revision.
  static long at(MvccStore store, long revision) {
    if (revision < store.compactedRevision() || revision > store.currentRevision()) {
      return 0;
    }
    CRC32C crc = new CRC32C();
    try (ReadTxn txn = store.read()) {
      RangeCursor keys = txn.cursor(RangeQuery.all(KeyRange.all()), revision);
      while (!keys.isExhausted()) {
        keys.next(PAGE_KEYS, PAGE_BYTES)
            .forEach(kv -> crc.update(RangeConverter.toProto(kv).toByteArray()));
      }
    }
    return crc.getValue() + 1;
  }
}
