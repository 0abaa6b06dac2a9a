package io.kvorum.admin.doctor;

import com.google.protobuf.ByteString;
import io.kvorum.admin.inspect.HistoryBreakdown;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.replica.maintenance.StorageQuota;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Determines, in the background, which prefix and writer are responsible for a large history, so
/// that [Doctor] can name them without reading the disk.
///
/// [#tick] runs on the `clock` thread and performs no I/O. [#source] is thread-safe.
final class HistorySourceMonitor {
  /// The history is sampled again once its size has changed by the quota divided by this number. A
  /// much larger divisor would keep a busy store sampling, at thousands of lookups each time. A
  /// much smaller one would go on blaming a prefix that another has long since overtaken.
  private static final int RESAMPLE_DIVISOR = 10;

  private final MvccStore store;
  private final long quotaBytes;
  private final Executor executor;
  private CompletableFuture<Void> pending = CompletableFuture.completedFuture(null);
  private volatile long sampledBytes;
  private volatile Optional<HistoryBreakdown.Source> source = Optional.empty();

  /// @param quotaBytes negative if there is no quota
  HistorySourceMonitor(MvccStore store, long quotaBytes, Executor executor) {
    this.store = store;
    this.quotaBytes = quotaBytes > 0 ? quotaBytes : StorageQuota.DEFAULT_BYTES;
    this.executor = executor;
  }

  void tick() {
    if (!pending.isDone()) {
      return;
    }
    // Rethrows a failure of the last sampling, so that the supervisor sees it.
    pending.join();
    long bytes = store.historyBytes();
    if (100.0 * bytes / quotaBytes < StorageChecks.HISTORY_WARNING_PERCENT) {
      sampledBytes = 0;
      source = Optional.empty();
    } else if (Math.abs(bytes - sampledBytes) >= quotaBytes / RESAMPLE_DIVISOR) {
      pending = CompletableFuture.runAsync(this::sample, executor);
    }
  }

  private void sample() {
    try (ReadTxn txn = store.read()) {
      source = new HistoryBreakdown(txn, ByteString.EMPTY).mainSource();
      sampledBytes = txn.historyBytes();
    } catch (RevisionOutOfRangeException e) {
      // A compaction has changed the history, so the next tick starts over.
    }
  }

  /// Returns empty while the history is small.
  Optional<HistoryBreakdown.Source> source() {
    return source;
  }
}
