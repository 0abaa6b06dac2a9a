package io.kvorum.server.transport.net;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// An event loop that stays responsive when one client saturates its task queue (decision 13).
///
/// Netty runs tasks until the queue is empty, and a write backlog produces new tasks as fast as
/// they run. This loop instead polls for I/O after every millisecond of task time. Keep-alives and
/// write results also get separate queues, which are served round-robin with Netty's.
///
/// While tasks pile up, they get twice the time that I/O has taken, so that responses and watch
/// events go out before more requests come in.
final class ClientEventLoop extends SingleThreadIoEventLoop {
  private static final long MIN_QUANTUM_NANOS = 1_000_000;
  private static final long MAX_QUANTUM_NANOS = 20_000_000;
  private static final int QUEUE_COUNT = 3;

  final TaskQueue livenessQueue = new TaskQueue();
  final TaskQueue writeQueue = new TaskQueue();

  private final Promise<Boolean> termination;
  private long quantumEndNanos;
  private long tasksEndNanos;
  private boolean hasLeftTasks;
  private int queueIndex;

  ClientEventLoop(IoEventLoopGroup group, Executor executor, IoHandlerFactory ioHandlerFactory) {
    this(group, executor, ioHandlerFactory, ImmediateEventExecutor.INSTANCE.newPromise());
  }

  private ClientEventLoop(
      IoEventLoopGroup group,
      Executor executor,
      IoHandlerFactory ioHandlerFactory,
      Promise<Boolean> termination) {
    super(
        group, (Executor) loop -> executor.execute(() -> run(loop, termination)), ioHandlerFactory);
    this.termination = termination;
  }

  private static void run(Runnable loop, Promise<Boolean> termination) {
    try {
      loop.run();
    } finally {
      termination.trySuccess(true);
    }
  }

  /// Returns a future that notifies its listeners on this loop's own thread. Netty's default starts
  /// a global non-daemon thread for that, which keeps the JVM alive for another second.
  @Override
  public Future<?> terminationFuture() {
    return termination;
  }

  /// One of this loop's task queues. Thread-safe.
  final class TaskQueue implements Executor {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
      if (!inEventLoop()) {
        wakeup(false);
      }
    }
  }

  @Override
  protected boolean hasTasks() {
    return super.hasTasks() || !livenessQueue.tasks.isEmpty() || !writeQueue.tasks.isEmpty();
  }

  @Override
  protected boolean runAllTasks(long timeoutNanos) {
    long nowNanos = System.nanoTime();
    long ioNanos = hasLeftTasks ? nowNanos - tasksEndNanos : 0;
    quantumEndNanos = nowNanos + Math.clamp(2 * ioNanos, MIN_QUANTUM_NANOS, MAX_QUANTUM_NANOS);
    boolean hasRun = super.runAllTasks(timeoutNanos);
    tasksEndNanos = System.nanoTime();
    hasLeftTasks = hasTasks();
    return hasRun;
  }

  @Override
  protected @Nullable Runnable pollTask() {
    if (System.nanoTime() - quantumEndNanos > 0) {
      return null;
    }
    Runnable next = null;
    for (int i = 0; i < QUEUE_COUNT && next == null; i++) {
      queueIndex = (queueIndex + 1) % QUEUE_COUNT;
      next =
          switch (queueIndex) {
            case 0 -> livenessQueue.tasks.poll();
            case 1 -> writeQueue.tasks.poll();
            default -> super.pollTask();
          };
    }
    return next;
  }
}
