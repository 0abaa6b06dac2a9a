package io.kvorum.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// A blocking call on a thread of its own, which a test can interrupt.
record Background<T>(Thread thread, CompletableFuture<T> result) {
  static <T> Background<T> call(Supplier<T> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Thread thread = new Thread(() -> result.completeAsync(call, Runnable::run));
    thread.setDaemon(true);
    thread.start();
    return new Background<>(thread, result);
  }

  static Background<Boolean> run(Runnable call) {
    return call(() -> {
      call.run();
      return true;
    });
  }

  /// Waits for the result. Throws a `CompletionException` if the call has failed.
  T join() {
    return result.copy().orTimeout(2, TimeUnit.MINUTES).join();
  }
}
