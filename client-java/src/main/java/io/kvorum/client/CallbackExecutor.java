package io.kvorum.client;

import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs application code, and knows whether the current thread is doing so. It never rejects a
/// task: if the application's executor has been shut down, the default threads take over, so that
/// no future or listener is left waiting. Thread-safe.
final class CallbackExecutor implements Executor {
  private static final long IDLE_SECONDS = 1;
  private static final ThreadLocal<Boolean> IN_CALLBACK = ThreadLocal.withInitial(() -> false);
  private static final ThreadLocal<Boolean> SUBMITTING = ThreadLocal.withInitial(() -> false);

  /// Never shut down, because callbacks outlive the client. Its threads end when they are idle.
  private final Executor defaultThreads = newDefaultThreads();

  private final Executor executor;

  /// @param executor the application's executor, or null for the default threads
  CallbackExecutor(@Nullable Executor executor) {
    this.executor = executor == null ? defaultThreads : executor;
  }

  /// Whether the current thread is running a callback of any client.
  static boolean inCallback() {
    return IN_CALLBACK.get();
  }

  @Override
  public void execute(Runnable task) {
    SUBMITTING.set(true);
    try {
      executor.execute(() -> runUnlessInline(task));
    } catch (RejectedExecutionException e) {
      defaultThreads.execute(() -> runAsCallback(task));
    } finally {
      SUBMITTING.set(false);
    }
  }

  /// A direct executor, or a full pool with `CallerRunsPolicy`, runs the task on the submitting
  /// thread. That can be an I/O thread, where the task would delay keep-alives.
  private void runUnlessInline(Runnable task) {
    if (SUBMITTING.get()) {
      defaultThreads.execute(() -> runAsCallback(task));
    } else {
      runAsCallback(task);
    }
  }

  private static void runAsCallback(Runnable task) {
    boolean nested = IN_CALLBACK.get();
    IN_CALLBACK.set(true);
    try {
      task.run();
    } finally {
      IN_CALLBACK.set(nested);
    }
  }

  /// Returns an executor on which a blocked callback delays no other. Virtual threads provide that
  /// without a context switch per task, but this library is compiled for Java 17, which lacks them.
  private static Executor newDefaultThreads() {
    try {
      return (Executor) Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
    } catch (ReflectiveOperationException e) {
      return new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          CallbackExecutor::newThread);
    }
  }

  private static Thread newThread(Runnable task) {
    Thread thread = new Thread(task, "kvorum-client-callback");
    thread.setDaemon(true);
    return thread;
  }
}
