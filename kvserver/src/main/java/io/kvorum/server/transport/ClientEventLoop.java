package io.kvorum.server.transport;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// An event loop that stays responsive while one client keeps its task queue full (decision 39).
///
/// Netty runs tasks until none are left, and a backlog of writes produces new ones as fast as they
/// run. This loop polls its sockets after every millisecond of tasks instead. It also has a second
/// queue for keep-alives, which takes turns with the first.
final class ClientEventLoop extends SingleThreadIoEventLoop {
  private static final long TASK_QUANTUM_NANOS = 1_000_000;

  private final Queue<Runnable> livenessTasks = new ConcurrentLinkedQueue<>();

  /// Runs tasks on this loop without queuing them behind the others. Safe for any thread.
  final Executor liveness = this::executeForLiveness;

  private long quantumEndNanos;
  private boolean isTurnOfLiveness;

  ClientEventLoop(IoEventLoopGroup group, Executor thread, IoHandlerFactory io) {
    super(group, thread, io);
  }

  /// The ordinary task wakes the loop. It usually finds that `task` has run already.
  private void executeForLiveness(Runnable task) {
    livenessTasks.add(task);
    execute(this::runLivenessTask);
  }

  private void runLivenessTask() {
    Runnable task = livenessTasks.poll();
    if (task != null) {
      task.run();
    }
  }

  @Override
  protected boolean runAllTasks(long timeoutNanos) {
    quantumEndNanos = System.nanoTime() + TASK_QUANTUM_NANOS;
    return super.runAllTasks(timeoutNanos);
  }

  @Override
  protected @Nullable Runnable pollTask() {
    if (System.nanoTime() - quantumEndNanos > 0) {
      return null;
    }
    isTurnOfLiveness = !isTurnOfLiveness;
    Runnable urgent = isTurnOfLiveness ? livenessTasks.poll() : null;
    return urgent != null ? urgent : super.pollTask();
  }
}
