package io.kvorum.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// The future of an asynchronous call. Completing it cancels the call *first*. A `whenComplete`
/// action would run after the application's own stages, which could meanwhile write a newer value
/// for a retry of this call to overwrite.
final class CallFuture<T> extends CompletableFuture<T> {
  private final Future<?> call;

  CallFuture(Future<?> call) {
    this.call = call;
  }

  @Override
  public boolean complete(T value) {
    call.cancel(false);
    return super.complete(value);
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    call.cancel(false);
    return super.completeExceptionally(failure);
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    call.cancel(false);
    return super.cancel(mayInterruptIfRunning);
  }
}
