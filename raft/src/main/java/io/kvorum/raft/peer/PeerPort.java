package io.kvorum.raft.peer;

import io.kvorum.raft.peer.PeerAddress.Security;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.UnixChannelOption;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// The listening sockets of the peer port. They outlive the servers that are attached to them in
/// turn: a [StartupPeerServer], or the [PeerServer] of a running or repairing member. While none is
/// attached, connections are closed at once. Accepts on the `peer-accept` thread. Thread-safe.
public final class PeerPort implements AutoCloseable {

  private final EventLoopGroup group = PeerTransport.startEventLoop("peer-accept");
  private final List<Channel> listeners = new CopyOnWriteArrayList<>();
  private volatile BiConsumer<Channel, Security> server = PeerPort::reject;

  private PeerPort() {}

  /// Binds to all addresses. For a Unix domain socket, the file must not exist.
  ///
  /// @throws IOException if any address cannot be bound, in which case none remains bound
  public static PeerPort bind(List<PeerAddress> addresses) throws IOException {
    return bind(addresses, /* reusePort= */ false);
  }

  private static PeerPort bind(List<PeerAddress> addresses, boolean reusePort) throws IOException {
    PeerPort port = new PeerPort();
    for (PeerAddress address : addresses) {
      ChannelFuture bound = port.listen(address, reusePort).awaitUninterruptibly();
      if (!bound.isSuccess()) {
        port.close();
        throw new IOException("cannot listen on " + address, bound.cause());
      }
      port.listeners.add(bound.channel());
    }
    return port;
  }

  /// Like [#bind(List)], with `SO_REUSEPORT` where it is available.
  public static PeerPort bindShared(List<PeerAddress> addresses) throws IOException {
    return bind(addresses, Epoll.isAvailable());
  }

  /// The bootstrap's own acceptor, which would register a connection with this loop, is never
  /// reached.
  private ChannelFuture listen(PeerAddress address, boolean reusePort) {
    ChannelInboundHandlerAdapter acceptor =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object accepted) {
            server.accept((Channel) accepted, address.security());
          }
        };
    ServerBootstrap bootstrap =
        new ServerBootstrap().group(group).handler(acceptor).childHandler(acceptor);
    boolean isEpoll = Epoll.isAvailable();
    if (address.socket() instanceof UnixDomainSocketAddress file) {
      return bootstrap
          .channel(
              isEpoll ? EpollServerDomainSocketChannel.class : NioServerDomainSocketChannel.class)
          .bind(isEpoll ? new DomainSocketAddress(file.getPath().toFile()) : file);
    }
    if (reusePort) {
      bootstrap.option(UnixChannelOption.SO_REUSEPORT, true);
    }
    ChannelFactory<ServerChannel> channels = () -> TcpChannels.newServerChannel(address.socket());
    return bootstrap
        .channelFactory(channels)
        .option(ChannelOption.SO_REUSEADDR, true)
        .bind(address.socket());
  }

  /// The bound addresses, with their actual ports.
  public List<SocketAddress> addresses() {
    return listeners.stream().map(Channel::localAddress).toList();
  }

  /// Passes new connections to the event loop of `sockets`, where `handlers` sets them up.
  void attach(PeerSockets sockets, Consumer<Channel> handlers) {
    server = (channel, security) -> sockets.accept(channel, security, handlers);
  }

  void detach() {
    server = PeerPort::reject;
  }

  /// Returns once the addresses can be bound again. Idempotent.
  @Override
  public void close() {
    // An event loop can stop without closing its channels.
    listeners.stream()
        .filter(Channel::isOpen)
        .forEach(listener -> listener.close().awaitUninterruptibly());
    PeerTransport.stopEventLoop(group);
  }

  /// Handles a connection while nothing is attached.
  private static void reject(Channel channel, Security security) {
    channel.unsafe().closeForcibly();
  }
}
