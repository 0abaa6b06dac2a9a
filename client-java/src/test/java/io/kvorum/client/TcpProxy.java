package io.kvorum.client;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/// Forwards connections to a server, so that a test can freeze it or replace it. Thread-safe.
final class TcpProxy implements Closeable {
  private final ServerSocket listener;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private volatile URI target;
  private volatile CompletableFuture<Boolean> thawed = CompletableFuture.completedFuture(true);

  /// @param port 0 for any
  TcpProxy(String address, int port, URI target) throws IOException {
    this.listener = new ServerSocket(port, 50, InetAddress.getByName(address));
    this.target = target;
    Background.run(this::accept);
  }

  URI endpoint() {
    return URI.create(
        "http://" + listener.getInetAddress().getHostAddress() + ":" + listener.getLocalPort());
  }

  /// Stops forwarding, but still accepts connections, like a process that has been stopped.
  void freeze() {
    thawed = new CompletableFuture<>();
  }

  /// Drops all connections, and forwards new ones to `newTarget`.
  void switchTo(URI newTarget) throws IOException {
    target = newTarget;
    for (Socket socket : sockets) {
      socket.close();
    }
    thaw();
  }

  void thaw() {
    thawed.complete(true);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        sockets.add(client);
        Socket server = new Socket(target.getHost(), target.getPort());
        sockets.add(server);
        Background.run(() -> forward(client, server));
        Background.run(() -> forward(server, client));
      }
    } catch (IOException e) {
      // The proxy has been closed.
    }
  }

  private void forward(Socket from, Socket to) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      copy(from, to);
    } catch (IOException e) {
      // Either side has closed the connection.
    }
  }

  private void copy(Socket from, Socket to) throws IOException {
    byte[] buffer = new byte[8192];
    try {
      int length;
      while ((length = from.getInputStream().read(buffer)) >= 0) {
        thawed.join();
        to.getOutputStream().write(buffer, 0, length);
      }
    } finally {
      thawed.join(); // a frozen server does not close connections either
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    switchTo(target);
  }
}
