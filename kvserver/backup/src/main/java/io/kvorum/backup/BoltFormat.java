package io.kvorum.backup;

/// Constants of the bbolt file format (spec/snapshot-file.md §2). All integers are little-endian.
final class BoltFormat {
  static final int PAGE_BYTES = 4096;

  /// id 8 B, flags 2 B, count 2 B, overflow 4 B.
  static final int PAGE_HEADER_BYTES = 16;

  static final int BRANCH = 1;
  static final int LEAF = 2;
  static final int META = 4;

  /// Leaf: flags 4 B, position 4 B, key size 4 B, value size 4 B. Branch: position 4 B, key size 4
  /// B, page 8 B.
  static final int ELEMENT_BYTES = 16;

  /// Flags a leaf element whose value is a bucket.
  static final int BUCKET = 1;

  /// The bucket header: root page 8 B, sequence 8 B.
  static final int BUCKET_HEADER_BYTES = 16;

  static final int MAGIC = 0xED0CDAED;
  static final int VERSION = 2;
  static final long NO_FREE_LIST = -1;

  /// The number of meta page bytes covered by the checksum, starting at the magic number.
  static final int CHECKSUMMED_META_BYTES = 56;

  private BoltFormat() {}

  /// Computes the 64-bit FNV-1a hash.
  static long fnv1a(byte[] bytes, int from, int length) {
    long hash = 0xcbf29ce484222325L;
    for (int i = from; i < from + length; i++) {
      hash = (hash ^ (bytes[i] & 0xff)) * 0x100000001b3L;
    }
    return hash;
  }
}
