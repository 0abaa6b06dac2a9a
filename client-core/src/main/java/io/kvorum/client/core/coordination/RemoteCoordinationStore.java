package io.kvorum.client.core.coordination;

import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchCompactedException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.Event;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// A [CoordinationStore] backed by a [RpcClient]. Serial tasks run on the client's executor.
final class RemoteCoordinationStore implements CoordinationStore {
  private final RpcClient client;
  private final SynchronizationContext syncContext =
      new SynchronizationContext(
          (thread, error) -> thread.getUncaughtExceptionHandler().uncaughtException(thread, error));

  RemoteCoordinationStore(RpcClient client) {
    this.client = client;
  }

  @Override
  public CompletableFuture<TxnResponse> txn(Txn txn) {
    return client.kv().txn(txn);
  }

  @Override
  public CompletableFuture<RangeResponse> get(Get get) {
    return client.kv().get(get);
  }

  @Override
  public CompletableFuture<Long> awaitChange(List<WatchSpec> watches) {
    return await(watches, /* endsOnReconnect= */ false);
  }

  @Override
  public CompletableFuture<Long> awaitChangeOrReconnect(List<WatchSpec> watches) {
    return await(watches, /* endsOnReconnect= */ true);
  }

  private CompletableFuture<Long> await(List<WatchSpec> watches, boolean endsOnReconnect) {
    CompletableFuture<Long> firstChange = new CompletableFuture<>();
    WatchObserver listener =
        new WatchObserver() {
          @Override
          public void onEvents(List<Event> events) {
            firstChange.complete(events.get(0).getKv().getModRevision());
          }

          @Override
          public void onReconnect() {
            if (endsOnReconnect) {
              firstChange.complete(0L);
            }
          }

          @Override
          public void onError(RpcException reason) {
            if (reason instanceof WatchCompactedException) {
              firstChange.complete(0L);
            } else {
              firstChange.completeExceptionally(reason);
            }
          }
        };
    List<ClientWatcher> watchers =
        watches.stream().map(spec -> client.watch().watch(spec, listener)).toList();
    var unused =
        firstChange.whenComplete((revision, failure) -> watchers.forEach(ClientWatcher::close));
    return firstChange;
  }

  /// The client has already retried the request until its deadline, if that was safe.
  @Override
  public boolean isRetryable(Throwable failure) {
    return failure instanceof RpcException clientException
        && !client.isClosed()
        && !RpcException.NO_SPACE.equals(clientException.getMessage())
        && (clientException.outcome() != Outcome.NOT_APPLIED
            || clientException.code() == Status.Code.UNAVAILABLE
            || clientException.code() == Status.Code.DEADLINE_EXCEEDED
            || "etcdserver: too many requests".equals(clientException.getMessage()));
  }

  @Override
  public Executor serialExecutor() {
    return task -> {
      syncContext.executeLater(task);
      client.executor().execute(syncContext::drain);
    };
  }

  @Override
  public void schedule(Runnable task, Duration delay, Executor executor) {
    var unused = client.schedule(() -> executor.execute(task), delay);
  }
}
