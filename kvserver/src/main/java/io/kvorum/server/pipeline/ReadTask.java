package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/// Runs one step of a call's read on a thread pool.
public final class ReadTask {
  private ReadTask() {}

  /// Runs `step` on `pool`, in the call's context. If it throws, the result fails with the status
  /// for the client.
  public static <T> CompletableFuture<T> submit(Context call, Executor pool, Supplier<T> step) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      call.run(() -> pool.execute(() -> run(step, result)));
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(GrpcErrors.STOPPED.asRuntimeException());
    }
    return result;
  }

  private static <T> void run(Supplier<T> step, CompletableFuture<T> result) {
    try {
      result.complete(step.get());
    } catch (RevisionOutOfRangeException refused) {
      result.completeExceptionally(GrpcErrors.toStatus(refused).asRuntimeException());
    } catch (StatusRuntimeException refused) {
      result.completeExceptionally(refused);
    } catch (RuntimeException | StackOverflowError e) {
      result.completeExceptionally(UnexpectedFailures.toStatus(e).asRuntimeException());
    }
  }
}
