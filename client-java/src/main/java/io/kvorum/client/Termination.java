package io.kvorum.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The end of a [Subscription], which happens once: it is either closed or fails. Thread-safe.
final class Termination {
  /// Completes with the failure, or with null after a close.
  private final CompletableFuture<@Nullable ClientException> ended = new CompletableFuture<>();

  private final CompletableFuture<Void> done;

  Termination(Executor callbacks) {
    done =
        ended.thenAcceptAsync(
            failure -> {
              if (failure != null) {
                throw failure;
              }
            },
            callbacks);
  }

  /// Ends the subscription, and returns false if it had already ended.
  ///
  /// @param failure null if it was closed
  boolean end(@Nullable ClientException failure) {
    return ended.complete(failure);
  }

  boolean hasEnded() {
    return ended.isDone();
  }

  /// Returns what ended the subscription, or null if it is running or was closed.
  @Nullable ClientException failure() {
    return ended.getNow(null);
  }

  /// Runs `cleanup` on the thread that ends the subscription, or now if it has ended.
  void onEnd(Consumer<@Nullable ClientException> cleanup) {
    var unused = ended.thenAccept(cleanup);
  }

  /// Implements [Subscription#done].
  CompletionStage<Void> done() {
    return done.minimalCompletionStage();
  }
}
