package io.kvorum.mvcc.rocks;

import io.kvorum.common.Invariant;
import java.nio.file.Path;

/// Options for a [StateDb].
///
/// @param nativeBudgetBytes the native memory shared by the block cache (including index and filter
///   blocks) and memtables; memtables can use up to a third
/// @param nativeLibraryDirectory the directory to extract RocksDB's native library to
/// @param gatesFlushes whether flushes pass the [FlushGate]
public record StateDbOptions(
    long nativeBudgetBytes, Path nativeLibraryDirectory, boolean gatesFlushes) {
  private static final long MIN_NATIVE_BUDGET_BYTES = 16 << 20;

  public StateDbOptions(long nativeBudgetBytes, Path nativeLibraryDirectory) {
    this(nativeBudgetBytes, nativeLibraryDirectory, false);
  }

  public StateDbOptions {
    Invariant.check(
        nativeBudgetBytes >= MIN_NATIVE_BUDGET_BYTES,
        "native memory budget of %d bytes is below the minimum of %d",
        nativeBudgetBytes,
        MIN_NATIVE_BUDGET_BYTES);
  }
}
