package io.kvorum.raft.peer;

import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;

/// Chooses between IPv4 and IPv6 for the peer and client ports. Left to itself, Netty's epoll
/// transport uses IPv6 only if the host has the address `::1`.
public final class TcpChannels {
  private TcpChannels() {}

  /// Returns the address to bind. As in Go, both `0.0.0.0` and `::` stand for all addresses of all
  /// the families that the host has.
  public static InetSocketAddress listenAddress(String host, int port) throws IOException {
    InetAddress address = InetAddress.getByName(host);
    if (!address.isAnyLocalAddress()) {
      return new InetSocketAddress(address, port);
    }
    try {
      ServerSocketChannel.open(StandardProtocolFamily.INET6).close();
      return new InetSocketAddress("::", port);
    } catch (UnsupportedOperationException e) {
      return new InetSocketAddress("0.0.0.0", port);
    }
  }

  /// Returns a channel that can be bound to `address`, using epoll if it is available.
  public static ServerChannel newServerChannel(SocketAddress address) {
    return Epoll.isAvailable()
        ? new EpollServerSocketChannel(family(address))
        : new NioServerSocketChannel();
  }

  static SocketProtocolFamily family(SocketAddress address) {
    return address instanceof InetSocketAddress inet && inet.getAddress() instanceof Inet6Address
        ? SocketProtocolFamily.INET6
        : SocketProtocolFamily.INET;
  }
}
