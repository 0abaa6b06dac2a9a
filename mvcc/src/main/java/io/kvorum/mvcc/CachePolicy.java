package io.kvorum.mvcc;

/// Whether a read populates the block cache.
enum CachePolicy {
  /// Cache the blocks for subsequent reads of the same keys.
  FILL,
  /// Do not cache the blocks, so that a large scan does not pollute the cache.
  NO_FILL
}
