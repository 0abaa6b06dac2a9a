package io.kvorum.server.pipeline;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Helpers for making blocking calls and awaiting their effects.
public final class Calls {
  /// Reached only by failing tests.
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private Calls() {}

  /// Makes the call on a new platform thread. Virtual threads can deadlock if they log while they
  /// initialize a class, as members do when they start.
  public static <RespT> Future<RespT> start(Supplier<RespT> call) {
    return CompletableFuture.supplyAsync(call, Thread.ofPlatform().daemon()::start);
  }

  public static Status failureOf(Runnable call) {
    try {
      call.run();
    } catch (StatusRuntimeException e) {
      return e.getStatus();
    }
    throw new AssertionError("the call succeeded");
  }

  /// Polls until the condition holds.
  public static void await(BooleanSupplier condition) {
    long startNanos = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        throw new AssertionError("the condition did not become true");
      }
      Thread.onSpinWait();
    }
  }
}
