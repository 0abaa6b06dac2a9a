package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;

/// Shares a thread pool among clients by the time that their tasks take.
///
/// A waiting task keeps its call's memory charged, so the [ClientBudget] bounds the queue. A task
/// whose caller has given up still runs, and should return at once.
///
/// Thread-safe.
public final class FairExecutor implements Executor {
  private final Executor threads;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final FairQueue<Task> queue = new FairQueue<>();

  private record Task(CallAccount call, Runnable body) {}

  /// @param threads a pool with a fixed number of threads; its owner shuts it down
  public FairExecutor(ExecutorService threads, LongSupplier nanoClock) {
    this.threads = threads;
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
    call.connection().taskQueued();
    synchronized (lock) {
      queue.add(call.client(), new Task(call, task));
    }
    threads.execute(this::runNext);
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
      call.connection().taskFinished();
      call.release();
    }
  }
}
