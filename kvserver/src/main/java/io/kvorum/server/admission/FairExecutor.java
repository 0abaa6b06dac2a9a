package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;

/// Shares a thread pool fairly among clients, based on the running time of their tasks.
///
/// The pool's own queue is FIFO, so tasks wait in a [FairQueue] instead. For each task, the pool
/// gets a placeholder that runs whichever task is next in fair order once a thread is free.
///
/// A queued task keeps its call's memory charged, so the [MemoryLedger] bounds the queue. The task
/// of a canceled call still runs and should return immediately.
///
/// Thread-safe.
public final class FairExecutor implements Executor {
  private final Executor delegate;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final FairQueue<Task> queue = new FairQueue<>();

  private record Task(CallAccount call, Runnable body) {}

  /// @param delegate a fixed-size pool; the caller is responsible for shutting it down
  public FairExecutor(ExecutorService delegate, LongSupplier nanoClock) {
    this.delegate = delegate;
    this.nanoClock = nanoClock;
  }

  /// Runs a task on behalf of the current call, and in its gRPC context.
  ///
  /// @throws java.util.concurrent.RejectedExecutionException if the pool has been shut down
  @Override
  public void execute(Runnable task) {
    execute(CallAccount.current(), Context.current().wrap(task));
  }

  /// Runs a task on behalf of a connection that has not made a call yet.
  ///
  /// @throws java.util.concurrent.RejectedExecutionException if the pool has been shut down
  public void execute(ConnectionAccount connection, Runnable task) {
    execute(new CallAccount(connection), task);
  }

  private void execute(CallAccount call, Runnable task) {
    call.retain();
    call.connection().onTaskQueued();
    synchronized (lock) {
      queue.add(call.client(), new Task(call, task));
    }
    delegate.execute(this::runNext);
  }

  private void runNext() {
    FairQueue<Task>.Entry next;
    synchronized (lock) {
      next = queue.take();
    }
    CallAccount call = next.item().call();
    long startNanos = nanoClock.getAsLong();
    try {
      next.item().body().run();
    } finally {
      long elapsedNanos = nanoClock.getAsLong() - startNanos;
      synchronized (lock) {
        queue.complete(next, elapsedNanos);
      }
      call.connection().onTaskFinished();
      call.release();
    }
  }
}
