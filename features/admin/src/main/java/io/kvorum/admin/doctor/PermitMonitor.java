package io.kvorum.admin.doctor;

import com.google.protobuf.ByteString;
import io.kvorum.admin.inspect.RestoredPermitSearch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Runs a [RestoredPermitSearch] in the background, so that [Doctor] can name the permits without
/// reading the disk. It does nothing in a cluster that started from an empty store.
///
/// [#tick] runs on the `clock` thread and performs no I/O. The search belongs to the pending task
/// while there is one. [#permits] is thread-safe.
final class PermitMonitor {
  /// A deleted permit is reported for up to this long. In a large store, it is also the pace of the
  /// search, whose steps take a few milliseconds.
  private static final long INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  private final MvccStore store;
  private final Supplier<ClusterState> clusterState;
  private final Executor executor;
  private CompletableFuture<Void> pending = CompletableFuture.completedFuture(null);
  private Incarnation incarnation = Incarnation.NONE;
  private RestoredPermitSearch search = new RestoredPermitSearch();
  private long nextStepNanos;
  private volatile List<ByteString> permits = List.of();

  PermitMonitor(MvccStore store, Supplier<ClusterState> clusterState, Executor executor) {
    this.store = store;
    this.clusterState = clusterState;
    this.executor = executor;
  }

  void tick(long nowNanos) {
    if (!pending.isDone()) {
      return;
    }
    // Rethrows a failure of the last step, so that the supervisor sees it.
    pending.join();
    ClusterState cluster = clusterState.get();
    Incarnation current = cluster.incarnation();
    // A restored cluster raises its revision when it commits its incarnation. The permits of a
    // standby are released on its source.
    if (current.origin() == Incarnation.NONE.origin()
        || !current.isCommitted()
        || cluster.isStandby()) {
      permits = List.of();
      return;
    }
    if (!current.equals(incarnation)) {
      incarnation = current;
      search = new RestoredPermitSearch();
      nextStepNanos = nowNanos;
    }
    if (!search.isFinished() && nowNanos - nextStepNanos >= 0) {
      nextStepNanos = nowNanos + INTERVAL_NANOS;
      pending = CompletableFuture.runAsync(this::advance, executor);
    }
  }

  private void advance() {
    do {
      try (ReadTxn txn = store.read()) {
        permits = search.step(txn);
      }
    } while (search.isSweeping() && !Thread.currentThread().isInterrupted());
  }

  /// Returns the keys of the permits that predate the restore.
  List<ByteString> permits() {
    return permits;
  }
}
