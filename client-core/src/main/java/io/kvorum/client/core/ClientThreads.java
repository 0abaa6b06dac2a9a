package io.kvorum.client.core;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The threads that a [RpcClient] owns. They start on demand.
///
/// The pools are never shut down, so that they cannot reject a late callback. Their threads time
/// out instead.
final class ClientThreads implements AutoCloseable {
  private static final long IDLE_MILLIS = 10_000;

  /// How long threads wait for more work after [#close], which fails calls asynchronously.
  private static final long CLOSED_IDLE_MILLIS = 100;

  private final Set<Thread> created =
      Collections.newSetFromMap(new WeakHashMap<>()); // guarded by itself
  private final ThreadPoolExecutor pool;
  private final ScheduledThreadPoolExecutor timer;
  private final @Nullable EventLoop eventLoop; // null if gRPC's shared event loops are used

  private ClientThreads(
      ThreadFactory poolThreads, ThreadFactory timerThreads, boolean ownsEventLoop) {
    this.pool =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            IDLE_MILLIS,
            TimeUnit.MILLISECONDS,
            new SynchronousQueue<>(),
            tracked(poolThreads));
    this.timer = new ScheduledThreadPoolExecutor(1, tracked(timerThreads));
    this.eventLoop = ownsEventLoop ? newEventLoop(tracked(poolThreads)) : null;
    timer.setKeepAliveTime(IDLE_MILLIS, TimeUnit.MILLISECONDS);
    timer.allowCoreThreadTimeOut(true);
    timer.setRemoveOnCancelPolicy(true);
  }

  /// Uses daemon threads, and shares gRPC's event loops with the rest of the process.
  static ClientThreads defaults() {
    return new ClientThreads(
        daemons("kvorum-client"), daemons("kvorum-client-timer"), /* ownsEventLoop= */ false);
  }

  /// Uses only threads from `factory`.
  static ClientThreads from(ThreadFactory factory) {
    return new ClientThreads(factory, factory, /* ownsEventLoop= */ true);
  }

  /// Returns an event loop that notifies its termination listeners on its own thread. Netty's
  /// default starts a global non-daemon thread for that, and gRPC's connections always add one.
  private static EventLoop newEventLoop(ThreadFactory factory) {
    Promise<Boolean> termination = ImmediateEventExecutor.INSTANCE.newPromise();
    ThreadFactory notifying =
        loop ->
            factory.newThread(() -> {
              try {
                loop.run();
              } finally {
                termination.trySuccess(true);
              }
            });
    return new SingleThreadIoEventLoop(null, notifying, NioIoHandler.newFactory()) {
      @Override
      public Future<?> terminationFuture() {
        return termination;
      }
    };
  }

  private ThreadFactory tracked(ThreadFactory factory) {
    return task -> {
      Thread thread = factory.newThread(task);
      synchronized (created) {
        created.add(thread);
      }
      return thread;
    };
  }

  private static ThreadFactory daemons(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  Executor pool() {
    return pool;
  }

  ScheduledExecutorService timer() {
    return timer;
  }

  /// Makes a channel run its I/O and name resolution on these threads, if it must not share gRPC's.
  void configure(NettyChannelBuilder channel, Endpoint endpoint) {
    if (eventLoop != null) {
      channel.eventLoopGroup(eventLoop).offloadExecutor(pool);
      if (!endpoint.isDomainSocket()) {
        channel.channelType(NioSocketChannel.class);
      }
    }
  }

  /// Makes the threads exit soon, without waiting for them.
  @Override
  public void close() {
    exitAfter(CLOSED_IDLE_MILLIS);
  }

  /// Makes the threads exit at once, and waits for that. The channels must have terminated.
  void closeAndWait(long deadlineNanos) throws InterruptedException {
    exitAfter(0);
    List<Thread> threads;
    synchronized (created) {
      threads = new ArrayList<>(created);
    }
    for (Thread thread : threads) {
      TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNanos - System.nanoTime());
    }
  }

  private void exitAfter(long quietMillis) {
    pool.setKeepAliveTime(Math.max(1, quietMillis), TimeUnit.MILLISECONDS);
    timer.setKeepAliveTime(Math.max(1, quietMillis), TimeUnit.MILLISECONDS);
    if (eventLoop != null) {
      var unused = eventLoop.shutdownGracefully(quietMillis, IDLE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
