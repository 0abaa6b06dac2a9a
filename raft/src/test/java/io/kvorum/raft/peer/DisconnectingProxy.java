package io.kvorum.raft.peer;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// A TCP proxy that drops the connection after a given number of client bytes, or that keeps it
/// open and discards them.
final class DisconnectingProxy implements Closeable {
  private final ServerSocket acceptor = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
  private final InetSocketAddress target;
  private final AtomicLong forwardedBytes = new AtomicLong();
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
  private volatile Set<Socket> stuckClients = Set.of();
  private volatile long disconnectAfterBytes = Long.MAX_VALUE;

  DisconnectingProxy(InetSocketAddress target) throws IOException {
    this.target = target;
    Thread.ofVirtual().start(this::accept);
  }

  InetSocketAddress address() {
    return (InetSocketAddress) acceptor.getLocalSocketAddress();
  }

  /// The next connection breaks after this many bytes.
  void disconnectAfter(long bytes) {
    forwardedBytes.set(0);
    disconnectAfterBytes = bytes;
  }

  /// Discards all further client bytes on the existing connections.
  void discardBytes() {
    stuckClients = Set.copyOf(clients);
  }

  /// How many bytes the client has sent since the last [#disconnectAfter].
  long forwardedBytes() {
    return forwardedBytes.get();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = acceptor.accept();
        clients.add(client);
        Socket server = new Socket(target.getAddress(), target.getPort());
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        Thread.ofVirtual().start(() -> forward(server, client, Long.MAX_VALUE, new AtomicLong()));
        Thread.ofVirtual()
            .start(() -> forward(client, server, disconnectAfterBytes, forwardedBytes));
      }
    } catch (IOException _) {
      // closed
    }
  }

  private void forward(Socket from, Socket to, long limit, AtomicLong count) {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] bytes = new byte[4096];
      while (count.get() < limit) {
        int read = in.read(bytes, 0, (int) Math.min(bytes.length, limit - count.get()));
        if (read < 0) {
          return;
        }
        if (!stuckClients.contains(from)) {
          out.write(bytes, 0, read);
        }
        count.addAndGet(read);
      }
    } catch (IOException _) {
      // one side closed, so close the other
    }
  }

  @Override
  public void close() throws IOException {
    acceptor.close();
  }
}
