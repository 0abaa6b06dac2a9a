package io.kvorum.client.core;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The result of a call. If the caller completes it in any way, such as with `cancel` or
/// `orTimeout`, the call is abandoned.
///
/// A `whenComplete` action would not suffice: it runs after the caller's own actions, which might
/// block or write a newer value while the call is still being retried.
public final class RpcFuture<T> extends CompletableFuture<T> {
  private final Runnable abandon;

  /// @param abandon stops the call. It can run more than once, and after the call has ended
  public RpcFuture(Runnable abandon) {
    this.abandon = abandon;
  }

  /// Like `thenApply`, but abandoning the result also abandons `call`.
  ///
  /// @param discard releases a result that the caller no longer waits for
  static <S, T> CompletableFuture<T> map(
      CompletableFuture<S> call, Function<S, T> mapper, Consumer<T> discard) {
    RpcFuture<T> result = new RpcFuture<>(() -> call.cancel(false));
    var unused =
        call.thenApply(mapper)
            .whenComplete((value, failure) -> {
              if (failure != null) {
                if (!call.isCancelled()) {
                  result.fail(failure);
                }
              } else if (!result.succeed(value)) {
                discard.accept(value);
              }
            });
    return result;
  }

  /// Completes this future on behalf of the call, and returns whether it was still incomplete.
  boolean succeed(@Nullable T value) {
    return super.complete(value);
  }

  /// Fails this future on behalf of the call.
  void fail(Throwable failure) {
    super.completeExceptionally(failure);
  }

  @Override
  public boolean complete(@Nullable T value) {
    abandon.run();
    return super.complete(value);
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    abandon.run();
    return super.completeExceptionally(failure);
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    abandon.run();
    return super.cancel(mayInterruptIfRunning);
  }
}
