package io.kvorum.client.core.coordination;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// The key-value operations that locks and elections are built on, plus the executor that guards
/// their state. The Java client sends these requests to a cluster; a member executes them locally
/// to serve the `Lock` and `Election` services.
///
/// Futures may complete on any thread.
public interface CoordinationStore {
  CompletableFuture<TxnResponse> txn(Txn txn);

  CompletableFuture<RangeResponse> get(Get get);

  /// Completes with the revision of the first event on any of the watches, or with 0 if that event
  /// might have been compacted. Canceling the future cancels the watches.
  CompletableFuture<Long> awaitChange(List<WatchSpec> watches);

  /// Like [#awaitChange], but also completes with 0 when a watch resumes on a new connection. The
  /// cluster might have been restored meanwhile, which changes keys without any event.
  default CompletableFuture<Long> awaitChangeOrReconnect(List<WatchSpec> watches) {
    return awaitChange(watches);
  }

  /// Whether a request that failed with this error might succeed on retry.
  boolean isRetryable(Throwable failure);

  /// Returns an executor that runs tasks one at a time, in submission order.
  Executor serialExecutor();

  /// Runs `task` on `executor` after a delay.
  default void schedule(Runnable task, Duration delay, Executor executor) {
    CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, executor)
        .execute(task);
  }
}
