package io.kvorum.client.coordination;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/// Issues requests one at a time and retries transient failures. Confined to the serial executor of
/// the [Store].
public final class Steps {
  private static final long PAUSE_MILLIS = 100;

  private final Store store;
  private Future<?> current = CompletableFuture.completedFuture(null);
  private long requests; // includes `current`
  private boolean isOver;

  public Steps(Store store) {
    this.store = store;
  }

  /// Issues a request, canceling the one in flight. Passes the response to `then`, or a
  /// non-retryable error to `failed`.
  public <T> void next(
      Function<Store, CompletableFuture<T>> request, Consumer<T> then, Consumer<Throwable> failed) {
    if (isOver) {
      return;
    }
    current.cancel(false);
    requests++;
    CompletableFuture<T> attempt = request.apply(store);
    current = attempt;
    Executor turns = unlessReplaced(store.turns());
    var unused =
        attempt.whenComplete(
            (answer, failure) ->
                turns.execute(
                    () -> {
                      if (failure == null) {
                        then.accept(answer);
                      } else if (store.mayPass(failure)) {
                        CompletableFuture.delayedExecutor(
                                PAUSE_MILLIS, TimeUnit.MILLISECONDS, turns)
                            .execute(() -> next(request, then, failed));
                      } else {
                        failed.accept(failure);
                      }
                    }));
  }

  /// Returns an executor that drops its tasks once the current request is superseded.
  private Executor unlessReplaced(Executor turns) {
    long number = requests;
    return task ->
        turns.execute(
            () -> {
              if (!isOver && requests == number) {
                task.run();
              }
            });
  }

  /// Cancels the request in flight. No further callbacks are made.
  public void end() {
    isOver = true;
    current.cancel(false);
  }
}
