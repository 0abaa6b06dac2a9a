package io.kvorum.server.net;

import io.kvorum.invariant.Invariant;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.admission.FairExecutor;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/// Netty's event loops for client connections. They use native epoll if its library loads, and NIO
/// otherwise.
///
/// The threads `client-n` serve all connections. The expensive steps of TLS handshakes run on as
/// many threads `handshake-n`, which only start if a port has TLS.
public final class NettyEventLoops implements EventLoops, AutoCloseable {
  private static final int MAX_LOOPS = 8;
  private static final int CORES_WITH_ONE_LOOP = 2;

  private final EventLoopGroup group;
  private final ExecutorService handshakeThreads;
  private final FairExecutor handshakes;
  private final List<ClientEventLoop> loops = new ArrayList<>();
  private final Class<? extends ServerChannel> channelType;

  private NettyEventLoops(
      int count, IoHandlerFactory io, Class<? extends ServerChannel> channelType) {
    this.group =
        new MultiThreadIoEventLoopGroup(count, new DefaultThreadFactory("client"), io) {
          @Override
          protected IoEventLoop newChild(
              Executor thread, IoHandlerFactory handlers, Object... more) {
            return new ClientEventLoop(this, thread, handlers);
          }
        };
    this.handshakeThreads =
        Executors.newFixedThreadPool(count, new DefaultThreadFactory("handshake", true));
    this.handshakes = new FairExecutor(handshakeThreads, System::nanoTime);
    this.channelType = channelType;
    group.forEach(loop -> loops.add((ClientEventLoop) loop));
  }

  /// Returns the number of loops. Machines of up to two cores get one, because `raft`, `log` and
  /// `apply` need the other core. Larger machines get half as many loops as cores, and at most
  /// eight.
  public static int loopsFor(int cores) {
    return cores <= CORES_WITH_ONE_LOOP ? 1 : Math.min(MAX_LOOPS, cores / 2);
  }

  public static NettyEventLoops start(int count) {
    return Epoll.isAvailable()
        ? new NettyEventLoops(count, EpollIoHandler.newFactory(), EpollServerSocketChannel.class)
        : new NettyEventLoops(count, NioIoHandler.newFactory(), NioServerSocketChannel.class);
  }

  @Override
  public Executor current() {
    return currentLoop();
  }

  @Override
  public Executor currentForLiveness() {
    return currentLoop().liveness;
  }

  @Override
  public Executor currentForWrites() {
    return currentLoop().writes;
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

  /// True when the loops use epoll, which some socket options depend on.
  boolean areNative() {
    return channelType == EpollServerSocketChannel.class;
  }

  EventLoopGroup group() {
    return group;
  }

  FairExecutor handshakes() {
    return handshakes;
  }

  /// Returns the type of the channel that listens on such a URL.
  Class<? extends ServerChannel> channelType(ListenUrl url) {
    return url.scheme().isSocketFile() ? EpollServerDomainSocketChannel.class : channelType;
  }

  /// Ends the loops after their current tasks, and waits a few seconds for that. Connections must
  /// be closed before (`ClientPort#close`).
  @Override
  public void close() {
    handshakeThreads.shutdownNow();
    group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
  }
}
