package io.kvorum.server.health;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs at most one instance of an asynchronous task at a time. Callers that arrive while it is in
/// flight share its result. Thread-safe.
final class SingleFlight<T> {
  private final Supplier<CompletableFuture<T>> task;
  private final AtomicReference<@Nullable CompletableFuture<T>> inFlight = new AtomicReference<>();

  SingleFlight(Supplier<CompletableFuture<T>> task) {
    this.task = task;
  }

  CompletableFuture<T> get() {
    CompletableFuture<T> shared = new CompletableFuture<>();
    CompletableFuture<T> existing = inFlight.compareAndExchange(null, shared);
    if (existing != null) {
      return existing;
    }
    var unused =
        CompletableFuture.completedFuture(task)
            .thenCompose(Supplier::get)
            .whenComplete((result, failure) -> {
              inFlight.set(null);
              if (failure == null) {
                shared.complete(result);
              } else {
                shared.completeExceptionally(failure);
              }
            });
    return shared;
  }
}
