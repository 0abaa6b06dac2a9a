package io.kvorum.mvcc.rocks;

import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/// A store's block cache and memtable budget. Both are shared while one database replaces another,
/// so native memory stays bounded with two databases open. Thread-safe and reference counted.
final class NativeMemory {
  private static final int MEMTABLE_BUDGET_DIVISOR = 3;

  /// A file's Bloom filter is cached as one entry. If that does not fit in a shard, every lookup
  /// reads the whole filter from disk again, and RocksDB's default shards are as small as 512 KiB.
  private static final long MIN_SHARD_BYTES = 16L << 20;

  private final long memtableBytes;
  private final Cache cache;
  private final WriteBufferManager writeBufferManager;
  private final AtomicInteger refCount = new AtomicInteger(1);

  /// Creates an instance with a reference count of one.
  NativeMemory(long budgetBytes) {
    this.memtableBytes = budgetBytes / MEMTABLE_BUDGET_DIVISOR;
    long shards = Long.highestOneBit(Math.max(1, budgetBytes / MIN_SHARD_BYTES));
    this.cache = new LRUCache(budgetBytes, /* numShardBits= */ Long.numberOfTrailingZeros(shards));
    this.writeBufferManager = new WriteBufferManager(memtableBytes, cache);
  }

  /// Increments the reference count, which must be positive.
  NativeMemory retain() {
    refCount.incrementAndGet();
    return this;
  }

  void release() {
    if (refCount.decrementAndGet() == 0) {
      writeBufferManager.close();
      cache.close();
    }
  }

  /// Returns the combined memory limit for all memtables.
  long memtableBytes() {
    return memtableBytes;
  }

  Cache cache() {
    return cache;
  }

  WriteBufferManager writeBufferManager() {
    return writeBufferManager;
  }
}
