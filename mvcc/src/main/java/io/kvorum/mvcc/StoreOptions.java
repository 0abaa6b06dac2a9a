package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockCountTracker;
import io.kvorum.mvcc.rocks.StateBatch;
import java.nio.file.Path;

/// Options for an [MvccStore]. They never affect the replicated state.
///
/// @param nativeBudgetBytes the native memory shared by the block cache and memtables
/// @param flushBytes the number of bytes written that triggers a flush, which lets the Raft log
///   drop its prefix and bounds replay on restart
/// @param recordCacheBytes the heap size of the record cache, which avoids point lookups
/// @param spillThresholdBytes the batch size above which rows are spilled to the database (decision
///   9)
/// @param nativeLibraryDirectory the directory to extract RocksDB's native library to
/// @param targetBlockKeys the target number of keys per count block; part of the format, so only
///   tests override it
/// @param hasUndoWindow whether compacted history is kept until it is [trimmed][UndoWindow#trim]
/// @param gatesFlushes whether RocksDB's flushes pass the [MvccStore#flushGate]
public record StoreOptions(
    long nativeBudgetBytes,
    long flushBytes,
    long recordCacheBytes,
    long spillThresholdBytes,
    Path nativeLibraryDirectory,
    int targetBlockKeys,
    boolean hasUndoWindow,
    boolean gatesFlushes) {
  private static final long DEFAULT_NATIVE_BUDGET_BYTES = 256L << 20;
  public static final long DEFAULT_FLUSH_BYTES = 24L << 20;
  private static final long DEFAULT_RECORD_CACHE_BYTES = 4L << 20;
  private static final long DEFAULT_SPILL_THRESHOLD_BYTES = 1L << 20;

  /// Returns the minimum number of adjacent deletes to coalesce into a range tombstone. It is lower
  /// in tests that use a tiny spill threshold.
  int minRangeDeleteKeys() {
    return Math.clamp(spillThresholdBytes >> 13, 2, StateBatch.MIN_RANGE_DELETE_KEYS);
  }

  /// Returns how much memory a batch's deletes can retain, per column family, before they are
  /// spilled.
  long maxPendingDeleteBytes() {
    return 4 * spillThresholdBytes;
  }

  /// Returns the spacing of the marks of [EventHashSums]. It is 4,096 events, which take a few
  /// milliseconds to scan, and lower in tests that use tiny blocks.
  int eventsPerHashMark() {
    return 8 * targetBlockKeys;
  }

  public static StoreOptions defaults() {
    return new StoreOptions(
        DEFAULT_NATIVE_BUDGET_BYTES,
        DEFAULT_FLUSH_BYTES,
        DEFAULT_RECORD_CACHE_BYTES,
        DEFAULT_SPILL_THRESHOLD_BYTES,
        Path.of(System.getProperty("java.io.tmpdir")),
        BlockCountTracker.TARGET_BLOCK_KEYS,
        false,
        false);
  }

  public StoreOptions withNativeBudgetBytes(long bytes) {
    return new StoreOptions(
        bytes,
        flushBytes,
        recordCacheBytes,
        spillThresholdBytes,
        nativeLibraryDirectory,
        targetBlockKeys,
        hasUndoWindow,
        gatesFlushes);
  }

  public StoreOptions withFlushBytes(long bytes) {
    return new StoreOptions(
        nativeBudgetBytes,
        bytes,
        recordCacheBytes,
        spillThresholdBytes,
        nativeLibraryDirectory,
        targetBlockKeys,
        hasUndoWindow,
        gatesFlushes);
  }

  public StoreOptions withRecordCacheBytes(long bytes) {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        bytes,
        spillThresholdBytes,
        nativeLibraryDirectory,
        targetBlockKeys,
        hasUndoWindow,
        gatesFlushes);
  }

  public StoreOptions withNativeLibraryDirectory(Path directory) {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        recordCacheBytes,
        spillThresholdBytes,
        directory,
        targetBlockKeys,
        hasUndoWindow,
        gatesFlushes);
  }

  public StoreOptions withUndoWindow() {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        recordCacheBytes,
        spillThresholdBytes,
        nativeLibraryDirectory,
        targetBlockKeys,
        true,
        gatesFlushes);
  }

  public StoreOptions withGatedFlushes(boolean isEnabled) {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        recordCacheBytes,
        spillThresholdBytes,
        nativeLibraryDirectory,
        targetBlockKeys,
        hasUndoWindow,
        isEnabled);
  }

  StoreOptions withSpillThresholdBytes(long bytes) {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        recordCacheBytes,
        bytes,
        nativeLibraryDirectory,
        targetBlockKeys,
        hasUndoWindow,
        gatesFlushes);
  }

  StoreOptions withTargetBlockKeys(int keys) {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        recordCacheBytes,
        spillThresholdBytes,
        nativeLibraryDirectory,
        keys,
        hasUndoWindow,
        gatesFlushes);
  }
}
