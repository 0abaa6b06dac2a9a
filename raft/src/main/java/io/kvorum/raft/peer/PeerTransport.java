package io.kvorum.raft.peer;

import io.kvorum.raft.snapshot.SnapshotNetwork;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The whole transport on one event loop with its own thread, `peer`. It uses native epoll where
/// that library loads, and NIO elsewhere.
public final class PeerTransport implements AutoCloseable {
  private static final long STOP_SECONDS = 5;

  private final EventLoopGroup group;
  private final PeerLinks links;
  private final SnapshotDialler snapshots;
  private @Nullable PeerServer server; // null until it listens

  private PeerTransport(EventLoopGroup group, PeerLinks links) {
    this.group = group;
    this.links = links;
    this.snapshots =
        new SnapshotDialler(
            links::self, links.sockets(), links::addressesOf, links::invite, links.listener());
  }

  /// Starts the thread, without any connection.
  ///
  /// @param random spreads reconnects over time; used by the event loop only
  public static PeerTransport start(
      PeerIdentity self,
      PeerLimits limits,
      PeerEncryption encryption,
      PeerListener listener,
      RandomGenerator random) {
    IoHandlerFactory handlers =
        Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    EventLoopGroup group =
        new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("peer", true), handlers);
    PeerSockets sockets = new PeerSockets(group.next(), limits, encryption);
    return new PeerTransport(group, new PeerLinks(self, sockets, listener, random));
  }

  /// Sends messages to the peers.
  public PeerLinks links() {
    return links;
  }

  /// Opens the connections on which snapshots are sent to the peers.
  public SnapshotNetwork snapshots() {
    return snapshots;
  }

  /// Opens the peer port on all addresses. May be called once, and before the links connect to any
  /// peer: whoever is connected to connects back at once, and must find the port open.
  ///
  /// @throws IOException if one of them cannot be had
  public PeerServer listen(List<PeerAddress> addresses, PeerServer.Member member)
      throws IOException {
    server = PeerServer.bind(addresses, member, links, snapshots);
    return server;
  }

  /// Closes all connections and ends the thread.
  @Override
  public void close() {
    PeerServer listener = server;
    try (listener) {
      links.close();
    } finally {
      group.shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS).awaitUninterruptibly();
    }
  }
}
