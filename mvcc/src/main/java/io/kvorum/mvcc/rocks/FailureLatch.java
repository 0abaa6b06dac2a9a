package io.kvorum.mvcc.rocks;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The first failure of a store. Every storage error is reported here before it is thrown, so the
/// member stops whatever the caller does with the exception (decision 41). Thread-safe.
public final class FailureLatch {
  private final CompletableFuture<Throwable> first = new CompletableFuture<>();

  /// Records a failure and calls the listeners, unless there was an earlier one.
  public void report(Throwable failure) {
    first.complete(failure);
  }

  /// Calls `listener` once with the first failure; immediately if there is one already.
  public void onFailure(Consumer<Throwable> listener) {
    var unused = first.thenAccept(listener);
  }

  public Optional<Throwable> failure() {
    return Optional.ofNullable(first.getNow(null));
  }
}
