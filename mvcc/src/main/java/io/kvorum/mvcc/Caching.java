package io.kvorum.mvcc;

/// Whether a read populates the block cache.
enum Caching {
  /// Cache the blocks for subsequent reads of the same keys.
  KEPT,
  /// Do not cache the blocks, so that a large scan does not pollute the cache.
  PASSED
}
