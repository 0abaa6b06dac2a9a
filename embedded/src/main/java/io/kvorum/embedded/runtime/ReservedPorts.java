package io.kvorum.embedded.runtime;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/// Keeps a cluster's ports from being assigned to other sockets while its members are stopped.
///
/// Each port is bound with `SO_REUSEADDR` by a socket that does not listen. Linux then refuses
/// connections to the port and never picks it as an ephemeral port, but lets a member listen on it.
/// Other systems reject the member's bind, so there the ports are free between starts.
///
/// Not thread-safe.
final class ReservedPorts implements Closeable {
  private final List<Socket> sockets = new ArrayList<>();

  /// Reserves the port of `url`. This also detects a port in use before a member has joined its
  /// cluster, which is long before it listens for clients.
  ///
  /// @return `url`, with port 0 replaced by a free port
  URI reserve(URI url) throws IOException {
    Socket socket = new Socket();
    sockets.add(socket);
    try {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getByName(url.getHost()), url.getPort()));
    } catch (IOException e) {
      throw new IOException("cannot listen on " + url, e);
    }
    return URI.create(url.getScheme() + "://" + url.getHost() + ":" + socket.getLocalPort());
  }

  /// Releases the ports on systems where a member could not otherwise listen on them.
  void prepareForListeners() throws IOException {
    if (!"Linux".equals(System.getProperty("os.name"))) {
      close();
    }
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
