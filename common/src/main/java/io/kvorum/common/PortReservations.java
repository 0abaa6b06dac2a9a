package io.kvorum.common;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/// Picks free ports, and keeps them from being assigned to other sockets.
///
/// A member needs its URLs before it listens, because its ID is derived from the peer URLs, and it
/// needs the same ports after a restart. Each port is therefore reserved by a socket that is bound
/// with `SO_REUSEADDR` but does not listen. Linux refuses connections to such a port and never
/// picks it as an ephemeral port, but lets a listener bind it. Other systems reject the second
/// bind, so there the port is released immediately, and another process could take it.
///
/// Thread-safe.
public final class PortReservations implements Closeable {
  private static final boolean SUPPORTS_RESERVATION = "Linux".equals(System.getProperty("os.name"));
  private static final PortReservations UNTIL_EXIT = new PortReservations();

  @GuardedBy("this")
  private final List<Socket> sockets = new ArrayList<>();

  /// Returns a free port on `127.0.0.1`, which stays reserved until this process exits.
  public static int loopbackPort() throws IOException {
    return UNTIL_EXIT.reserve("127.0.0.1", 0);
  }

  /// Reserves a port until [#close], and returns it.
  ///
  /// @param port 0 for any free port
  /// @throws IOException if the address is not local, or something is listening on the port
  public synchronized int reserve(String host, int port) throws IOException {
    Socket socket = new Socket();
    sockets.add(socket);
    socket.setReuseAddress(true);
    socket.bind(new InetSocketAddress(host, port));
    int reserved = socket.getLocalPort();
    if (!SUPPORTS_RESERVATION) {
      socket.close();
    }
    return reserved;
  }

  @Override
  public synchronized void close() {
    for (Socket socket : sockets) {
      try {
        socket.close();
      } catch (IOException ignored) {
        // The socket was never connected, so no data can be lost.
      }
    }
  }
}
