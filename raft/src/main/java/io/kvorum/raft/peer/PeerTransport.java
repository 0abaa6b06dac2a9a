package io.kvorum.raft.peer;

import io.kvorum.common.Threads;
import io.kvorum.raft.snapshot.SnapshotConnector;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The peer transport, running on a single event loop thread named `peer`. Uses native epoll if
/// available, otherwise NIO.
public final class PeerTransport implements AutoCloseable {
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

  private final EventLoopGroup group;
  private final PeerLinks links;
  private final SnapshotDialer snapshots;
  private @Nullable PeerServer server; // null until serve()

  /// Customizes the transport's connections.
  @FunctionalInterface
  public interface ChannelHook {
    ChannelHook NONE = channel -> {};

    /// Called on the event loop for each inbound and outbound connection, after the transport has
    /// added its handlers and before any data flows.
    void onChannel(Channel channel);
  }

  private PeerTransport(EventLoopGroup group, PeerLinks links) {
    this.group = group;
    this.links = links;
    this.snapshots =
        new SnapshotDialer(
            links::handshakeIdentity,
            links::history,
            links.sockets(),
            links::peerAddresses,
            links::requestSnapshotConnection,
            links.listener());
  }

  /// Starts the event loop without opening any connections.
  ///
  /// @param random the source of reconnect jitter; used only on the event loop
  public static PeerTransport start(
      PeerIdentity self,
      PeerLimits limits,
      PeerTlsProvider tlsProvider,
      ChannelHook hook,
      PeerListener listener,
      RandomGenerator random) {
    EventLoopGroup group = startEventLoop("peer");
    PeerSockets sockets = new PeerSockets(group.next(), limits, tlsProvider, hook);
    return new PeerTransport(group, new PeerLinks(self, sockets, listener, random));
  }

  static EventLoopGroup startEventLoop(String name) {
    IoHandlerFactory handlers =
        Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    // Closing a group of event loops would start Netty's global non-daemon thread.
    return new SingleThreadIoEventLoop(
        null, Threads.factory(name, FastThreadLocalThread::new), handlers);
  }

  /// Stops the loop, and waits for its thread to finish.
  static void stopEventLoop(EventLoopGroup group) {
    group.shutdownGracefully(0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  /// The event loop, for the Raft node to run on. Its tasks must not block.
  public ScheduledExecutorService eventLoop() {
    return links.sockets().loop();
  }

  /// The links for sending messages to peers.
  public PeerLinks links() {
    return links;
  }

  /// The factory for outbound snapshot connections.
  public SnapshotConnector snapshots() {
    return snapshots;
  }

  /// Starts serving the connections of `port`, until the transport is closed. Must be called at
  /// most once, and before any peer is dialed, because a dialed peer immediately dials back.
  public PeerServer serve(PeerPort port, PeerServer.Context context) {
    server = new PeerServer(port, context, links, snapshots);
    return server;
  }

  /// Like [#serve], on a port of its own, which is closed with the server.
  ///
  /// @throws IOException if any address cannot be bound
  public PeerServer listen(List<PeerAddress> addresses, PeerServer.Context context)
      throws IOException {
    return serve(PeerPort.bind(addresses), context).owningPort();
  }

  /// Closes all connections and shuts down the event loop.
  @Override
  public void close() {
    PeerServer listener = server;
    try (listener) {
      links.close();
    } finally {
      stopEventLoop(group);
    }
  }
}
