package io.kvorum.server.transport.net;

import io.kvorum.common.Invariant;
import io.kvorum.common.Threads;
import io.kvorum.server.admission.FairExecutor;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// The Netty event loops for client connections. Uses native epoll if available, and NIO otherwise.
///
/// The `client-n` threads serve all connections. Expensive TLS handshake tasks run on an equal
/// number of `handshake-n` threads, which start only if a port uses TLS.
public final class NettyEventLoops implements EventLoops, AutoCloseable {
  private static final int MAX_LOOPS = 8;

  private final EventLoopGroup group;
  private final ExecutorService handshakeThreads;
  private final FairExecutor handshakeExecutor;
  private final List<ClientEventLoop> loops = new ArrayList<>();

  private NettyEventLoops(int count, IoHandlerFactory ioHandlerFactory) {
    this.group =
        new MultiThreadIoEventLoopGroup(
            count, Threads.poolFactory("client", FastThreadLocalThread::new), ioHandlerFactory) {
          @Override
          protected IoEventLoop newChild(
              Executor executor, IoHandlerFactory handlerFactory, Object... args) {
            return new ClientEventLoop(this, executor, handlerFactory);
          }
        };
    this.handshakeThreads =
        Executors.newFixedThreadPool(
            count, Threads.poolFactory("handshake", FastThreadLocalThread::new));
    this.handshakeExecutor = new FairExecutor(handshakeThreads, System::nanoTime);
    group.forEach(loop -> loops.add((ClientEventLoop) loop));
  }

  /// Returns the number of loops for a core count. Machines with up to two cores get one, leaving
  /// the other core for the `peer`, `log` and `apply` threads. Larger machines get one per two
  /// cores, up to eight.
  public static int loopCountFor(int cores) {
    return Math.clamp(cores / 2, 1, MAX_LOOPS);
  }

  public static NettyEventLoops start(int count) {
    return new NettyEventLoops(
        count, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  }

  @Override
  public Executor current() {
    return currentLoop();
  }

  @Override
  public Executor currentForLiveness() {
    return currentLoop().livenessQueue;
  }

  @Override
  public Executor currentForWrites() {
    return currentLoop().writeQueue;
  }

  private ClientEventLoop currentLoop() {
    for (ClientEventLoop loop : loops) {
      if (loop.inEventLoop()) {
        return loop;
      }
    }
    Invariant.check(false, "thread %s is not an event loop", Thread.currentThread().getName());
    throw new AssertionError("unreachable");
  }

  /// Waits, for a few seconds at most, until each loop has run the tasks that are queued now.
  public void awaitQueuedTasks() {
    loops.forEach(loop -> loop.submit(() -> {}).awaitUninterruptibly(2, TimeUnit.SECONDS));
  }

  public EventLoopGroup group() {
    return group;
  }

  public FairExecutor handshakeExecutor() {
    return handshakeExecutor;
  }

  /// Shuts down the loops after their current tasks, waiting up to a few seconds. Connections must
  /// be closed first (`ClientPort#close`).
  @Override
  public void close() {
    handshakeThreads.shutdownNow();
    group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
  }
}
