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

/// Finds out what causes the history once that is large, so that [Doctor] can say so without
/// reading the disk. [#tick] runs on the `clock` thread and performs no I/O. [#source] is
/// thread-safe.
final class HistorySourceMonitor {
  /// The history is sampled again once it has changed by this part of the quota.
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
