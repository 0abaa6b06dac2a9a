package io.kvorum.server;

import io.kvorum.replica.membership.ListenUrl;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/// Picks ephemeral ports for listeners that are configured with port 0.
///
/// A member needs its URLs long before it listens: its ID is derived from the peer URLs, and it
/// publishes the client URLs before it starts serving. Each port is therefore reserved by a socket
/// that is bound with `SO_REUSEADDR` but does not listen. Linux will not assign that port to
/// another socket, but still lets the member's listener bind it. Other systems reject the second
/// bind, so on those the port is released immediately and another process could take it.
final class PortReservations implements AutoCloseable {
  private static final boolean SUPPORTS_RESERVATION = "Linux".equals(System.getProperty("os.name"));

  private final List<Socket> sockets = new ArrayList<>();

  /// Returns `url` with port 0 replaced by a reserved port. Other URLs are returned unchanged.
  ///
  /// @throws UncheckedIOException if the address cannot be bound
  ListenUrl assignPort(ListenUrl url) {
    if (url.port() != 0 || url.scheme().isUnixSocket()) {
      return url;
    }
    Socket socket = new Socket();
    sockets.add(socket);
    try {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(url.host(), 0));
      int port = socket.getLocalPort();
      if (!SUPPORTS_RESERVATION) {
        socket.close();
      }
      String value = url.value().replaceFirst(":0+$", ":" + port);
      return new ListenUrl(url.scheme(), url.host(), port, value);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on " + url, e);
    }
  }

  @Override
  public void close() {
    for (Socket socket : sockets) {
      try {
        socket.close();
      } catch (IOException ignored) {
        // The socket was never connected, so no data can be lost.
      }
    }
  }
}
