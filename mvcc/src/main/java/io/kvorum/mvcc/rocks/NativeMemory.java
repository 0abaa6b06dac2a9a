package io.kvorum.mvcc.rocks;

import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/// A store's block cache and memtable budget. Both are shared while one database replaces another,
/// so native memory stays bounded with two databases open. Thread-safe and reference counted.
final class NativeMemory {
  private static final int MEMTABLE_BUDGET_DIVISOR = 3;

  private final long memtableBytes;
  private final Cache cache;
  private final WriteBufferManager writeBufferManager;
  private final AtomicInteger refCount = new AtomicInteger(1);

  /// Creates an instance with a reference count of one.
  NativeMemory(long budgetBytes) {
    this.memtableBytes = budgetBytes / MEMTABLE_BUDGET_DIVISOR;
    this.cache = new LRUCache(budgetBytes);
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
