package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockLedger;
import io.kvorum.mvcc.rocks.StateBatch;
import java.nio.file.Path;

/// Options for an [MvccStore]. They affect performance and memory usage, never results.
///
/// @param nativeBudgetBytes the native memory shared by the block cache and memtables
/// @param flushBytes the number of bytes written that triggers a flush, which lets the Raft log
///   drop its prefix and bounds replay on restart
/// @param recentRecordsBytes the heap size of the record cache, which avoids point lookups
/// @param earlyBytes the batch size above which rows are spilled to the database (decision 19)
/// @param nativeLibraryDirectory the directory to extract RocksDB's native library to
/// @param blockTarget the target number of keys per count block; part of the format, so only tests
///   override it
public record StoreOptions(
    long nativeBudgetBytes,
    long flushBytes,
    long recentRecordsBytes,
    long earlyBytes,
    Path nativeLibraryDirectory,
    int blockTarget) {
  private static final long NATIVE_BUDGET_BYTES = 256L << 20;
  private static final long FLUSH_BYTES = 24L << 20;
  private static final long RECENT_RECORDS_BYTES = 16L << 20;
  private static final long EARLY_BYTES = 1L << 20;

  /// Returns the minimum number of adjacent deletes to coalesce into a range tombstone. It is lower
  /// in tests that use a tiny spill threshold.
  int shortestRemovedRun() {
    return Math.clamp(earlyBytes >> 13, 2, StateBatch.SHORTEST_RUN);
  }

  public static StoreOptions defaults() {
    return new StoreOptions(
        NATIVE_BUDGET_BYTES,
        FLUSH_BYTES,
        RECENT_RECORDS_BYTES,
        EARLY_BYTES,
        Path.of(System.getProperty("java.io.tmpdir")),
        BlockLedger.TARGET);
  }

  public StoreOptions withNativeBudgetBytes(long bytes) {
    return new StoreOptions(
        bytes, flushBytes, recentRecordsBytes, earlyBytes, nativeLibraryDirectory, blockTarget);
  }

  public StoreOptions withFlushBytes(long bytes) {
    return new StoreOptions(
        nativeBudgetBytes,
        bytes,
        recentRecordsBytes,
        earlyBytes,
        nativeLibraryDirectory,
        blockTarget);
  }

  public StoreOptions withRecentRecordsBytes(long bytes) {
    return new StoreOptions(
        nativeBudgetBytes, flushBytes, bytes, earlyBytes, nativeLibraryDirectory, blockTarget);
  }

  public StoreOptions withNativeLibraryDirectory(Path directory) {
    return new StoreOptions(
        nativeBudgetBytes, flushBytes, recentRecordsBytes, earlyBytes, directory, blockTarget);
  }

  StoreOptions withEarlyBytes(long bytes) {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        recentRecordsBytes,
        bytes,
        nativeLibraryDirectory,
        blockTarget);
  }

  StoreOptions withBlockTarget(int keys) {
    return new StoreOptions(
        nativeBudgetBytes,
        flushBytes,
        recentRecordsBytes,
        earlyBytes,
        nativeLibraryDirectory,
        keys);
  }
}
