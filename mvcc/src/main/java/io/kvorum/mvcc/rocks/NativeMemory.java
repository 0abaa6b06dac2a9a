package io.kvorum.mvcc.rocks;

import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/// A store's block cache and memtable budget. Both are shared while one database replaces another,
/// so native memory stays bounded with two databases open. Thread-safe and reference counted.
final class NativeMemory {
  private static final int MEMTABLE_SHARE_OF_BUDGET = 3;

  private final long memtableBytes;
  private final Cache cache;
  private final WriteBufferManager memtables;
  private final AtomicInteger users = new AtomicInteger(1);

  /// Creates an instance with a reference count of one.
  NativeMemory(long budgetBytes) {
    this.memtableBytes = budgetBytes / MEMTABLE_SHARE_OF_BUDGET;
    this.cache = new LRUCache(budgetBytes);
    this.memtables = new WriteBufferManager(memtableBytes, cache);
  }

  /// Increments the reference count, which must be positive.
  NativeMemory retained() {
    users.incrementAndGet();
    return this;
  }

  void release() {
    if (users.decrementAndGet() == 0) {
      memtables.close();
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

  WriteBufferManager memtables() {
    return memtables;
  }
}
