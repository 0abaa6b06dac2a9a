package io.kvorum.mvcc;

import java.util.BitSet;
import java.util.zip.CRC32C;

/// A Bloom filter of keys, with one hash function and a fixed size. About 1% of its lookups are
/// false positives for every 700,000 keys. Not thread-safe.
final class KeyFilter {
  private static final int BITS = 1 << 26;

  private final BitSet bits = new BitSet(BITS);
  private final CRC32C hash = new CRC32C();

  /// Adds a key, and returns whether it is certain to be new.
  boolean add(byte[] key) {
    int bit = bitOf(key);
    boolean isNew = !bits.get(bit);
    bits.set(bit);
    return isNew;
  }

  boolean mightContain(byte[] key) {
    return bits.get(bitOf(key));
  }

  private int bitOf(byte[] key) {
    hash.reset();
    hash.update(key);
    return (int) RecordHasher.mix(hash.getValue()) & (BITS - 1);
  }
}
