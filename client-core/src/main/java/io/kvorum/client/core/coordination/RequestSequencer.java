package io.kvorum.client.core.coordination;

import io.kvorum.client.core.RpcException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/// Issues requests one at a time and retries transient failures. Confined to the serial executor of
/// the [CoordinationStore].
public final class RequestSequencer {
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /// Access returns when a person acts, and each attempt can cost the server a password hash.
  private static final Duration DENIED_RETRY_DELAY = Duration.ofSeconds(1);

  private final CoordinationStore coordinationStore;
  private Future<?> current = CompletableFuture.completedFuture(null);
  private long generation; // incremented for every request
  private boolean stopped;

  public RequestSequencer(CoordinationStore coordinationStore) {
    this.coordinationStore = coordinationStore;
  }

  /// Starts `operation` on the serial executor, with a new sequencer and the future that it must
  /// complete. Completing or canceling that future stops the sequencer.
  static <T> CompletableFuture<T> run(
      CoordinationStore store, BiConsumer<RequestSequencer, CompletableFuture<T>> operation) {
    CompletableFuture<T> result = new CompletableFuture<>();
    RequestSequencer sequencer = new RequestSequencer(store);
    store.serialExecutor().execute(() -> operation.accept(sequencer, result));
    var unused =
        result.whenComplete((value, failure) -> store.serialExecutor().execute(sequencer::stop));
    return result;
  }

  /// Issues a request, canceling the one in flight. Passes the response to `onSuccess`, or a
  /// non-retryable error to `onFailure`.
  public <T> void submit(
      Function<CoordinationStore, CompletableFuture<T>> request,
      Consumer<T> onSuccess,
      Consumer<Throwable> onFailure) {
    if (stopped) {
      return;
    }
    current.cancel(false);
    generation++;
    CompletableFuture<T> attempt = request.apply(coordinationStore);
    current = attempt;
    Executor executor = currentGenerationExecutor(coordinationStore.serialExecutor());
    var unused =
        attempt.whenComplete((response, failure) ->
            executor.execute(() -> {
              if (failure == null) {
                onSuccess.accept(response);
              } else if (coordinationStore.isRetryable(failure)) {
                coordinationStore.schedule(
                    () -> submit(request, onSuccess, onFailure), RETRY_DELAY, executor);
              } else {
                onFailure.accept(failure);
              }
            }));
  }

  /// If a request was denied access, runs `retry` later, unless another request supersedes it. This
  /// is for work that no caller waits for (decision 38).
  ///
  /// @return whether it was denied access
  boolean retryIfDenied(Throwable failure, Runnable retry) {
    boolean isDenied = failure instanceof RpcException e && e.isAccessDenied();
    if (isDenied) {
      coordinationStore.schedule(
          retry, DENIED_RETRY_DELAY, currentGenerationExecutor(coordinationStore.serialExecutor()));
    }
    return isDenied;
  }

  /// Returns an executor that drops its tasks once the current request is superseded.
  private Executor currentGenerationExecutor(Executor executor) {
    long expectedGeneration = generation;
    return task ->
        executor.execute(() -> {
          if (!stopped && generation == expectedGeneration) {
            task.run();
          }
        });
  }

  /// Cancels the request in flight. No further callbacks are made.
  public void stop() {
    stopped = true;
    current.cancel(false);
  }
}
