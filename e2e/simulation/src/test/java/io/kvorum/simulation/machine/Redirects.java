package io.kvorum.simulation.machine;

import io.grpc.InternalChannelz;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/// The methods that the [Agent] calls in place of those with the same name. An instance method's
/// receiver becomes the first parameter.
public final class Redirects {
  private static InternalChannelz channelz = new InternalChannelz();

  private Redirects() {}

  /// Forgets the servers and sockets of killed processes, which gRPC would keep forever.
  static void reset() {
    channelz = new InternalChannelz();
  }

  public static InternalChannelz instance() {
    return channelz;
  }

  /// The kernel's files do not exist. Constants name them, and would outlive a host's disk.
  public static Path of(String first, String... more) {
    return first.startsWith("/proc") || first.startsWith("/sys")
        ? Path.of("/dev/null/missing")
        : SimulatedProcess.current().host().disk().getPath(first, more);
  }

  /// Netty insists that its empty buffer is direct.
  public static ByteBuffer allocateDirect(int capacity) {
    return capacity == 0 ? ByteBuffer.allocateDirect(0) : ByteBuffer.allocate(capacity);
  }

  /// Keeps Netty from allocating native memory.
  public static boolean isSupported() {
    return false;
  }

  /// The JDK's registers with a cleaner, which would keep the whole run alive.
  public static ExecutorService newSingleThreadExecutor(ThreadFactory factory) {
    return Executors.newFixedThreadPool(1, factory);
  }

  public static Executor delayedExecutor(long delay, TimeUnit unit, Executor executor) {
    return task ->
        SimulatedProcess.current().schedule(unit.toNanos(delay), () -> submit(executor, task));
  }

  private static void submit(Executor executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException ignored) {
      // The JDK's timer ignores it too.
    }
  }

  public static <T> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long timeout, TimeUnit unit) {
    SimulatedProcess.current().schedule(unit.toNanos(timeout), () -> future.complete(value));
    return future;
  }
}
