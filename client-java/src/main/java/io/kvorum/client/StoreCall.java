package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.RpcFuture;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// A request that has not been sent yet, and the way to decode its response. The blocking and the
/// asynchronous API differ only in how they run it.
///
/// @param send starts the core's call, which enforces the timeout
/// @param decode can run codecs, so it never runs on an I/O thread
/// @param ifInterrupted the outcome if the call is canceled in flight
record StoreCall<R, T>(
    ClientRuntime runtime,
    Supplier<CompletableFuture<R>> send,
    Function<R, T> decode,
    Outcome ifInterrupted) {

  static <R, T> StoreCall<R, T> read(
      ClientRuntime runtime, Supplier<CompletableFuture<R>> send, Function<R, T> decode) {
    return new StoreCall<>(runtime, send, decode, Outcome.NOT_APPLIED);
  }

  static <R, T> StoreCall<R, T> write(
      ClientRuntime runtime, Supplier<CompletableFuture<R>> send, Function<R, T> decode) {
    return new StoreCall<>(runtime, send, decode, Outcome.UNKNOWN);
  }

  /// Sends the request and waits for the response.
  T execute() {
    runtime.checkOpen();
    if (Thread.currentThread().isInterrupted()) {
      throw Failures.interrupted(Outcome.NOT_APPLIED);
    }
    return decode.apply(runtime.await(send.get(), ifInterrupted));
  }

  /// Sends the request, and returns a future that completes on the callback executor.
  ///
  /// @throws ClientException if the client has been closed
  CompletableFuture<T> submit() {
    runtime.checkOpen();
    CompletableFuture<R> rpc = send.get();
    CompletableFuture<T> result = new RpcFuture<>(() -> rpc.cancel(false));
    var unused =
        rpc.whenComplete((response, failure) -> {
          if (!rpc.isCancelled()) {
            runtime.callbacks().execute(() -> complete(result, rpc));
          }
        });
    return result;
  }

  private void complete(CompletableFuture<T> result, CompletableFuture<R> rpc) {
    try {
      result.complete(decode.apply(runtime.resultOf(rpc)));
    } catch (RuntimeException | Error e) {
      result.completeExceptionally(e);
    }
  }
}
