package io.kvorum.server.rpc;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Makes blocking calls, returns their results or errors, and waits for their effects.
public final class Calls {
  /// Only ends failing tests.
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private Calls() {}

  /// Makes the call on a new thread.
  public static <A> Future<A> start(Supplier<A> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
  }

  public static Status failureOf(Runnable call) {
    try {
      call.run();
    } catch (StatusRuntimeException e) {
      return e.getStatus();
    }
    throw new AssertionError("the call succeeded");
  }

  /// Polls a condition that the server does not report.
  public static void await(BooleanSupplier condition) {
    long startNanos = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - startNanos > PATIENCE.toNanos()) {
        throw new AssertionError("the condition did not become true");
      }
      Thread.onSpinWait();
    }
  }
}
