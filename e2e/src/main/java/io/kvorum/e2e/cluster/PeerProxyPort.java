package io.kvorum.e2e.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Listens on a member's advertised peer port only while the member is running, so that connections
/// to a dead member are refused just as they would be without the proxy.
final class PeerProxyPort implements AutoCloseable {
  private static final int BACKLOG = 128;
  private static final int POLL_MILLIS = 5;

  private final int port;
  private final BooleanSupplier isRunning;
  private final Consumer<Socket> handler;
  private @Nullable ServerSocket serverSocket; // Null while the member is down.
  private boolean isClosed;

  /// Starts monitoring the member.
  ///
  /// @param handler called for each accepted connection, on a new thread
  PeerProxyPort(int port, BooleanSupplier isRunning, Consumer<Socket> handler) {
    this.port = port;
    this.isRunning = isRunning;
    this.handler = handler;
    Thread.ofVirtual().name("peer-listener-" + port).start(this::monitor);
  }

  int port() {
    return port;
  }

  private void monitor() {
    try {
      while (update(isRunning.getAsBoolean())) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on port " + port, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean update(boolean shouldListen) throws IOException {
    if (isClosed) {
      return false;
    }
    if (shouldListen && serverSocket == null) {
      ServerSocket newSocket = new ServerSocket(port, BACKLOG, InetAddress.getLoopbackAddress());
      serverSocket = newSocket;
      Thread.ofVirtual().name("peer-listener-accept").start(() -> accept(newSocket));
    } else if (!shouldListen && serverSocket != null) {
      serverSocket.close();
      serverSocket = null;
    }
    return true;
  }

  private void accept(ServerSocket listener) {
    try {
      while (true) {
        Socket connection = listener.accept();
        Thread.ofVirtual().name("peer-listener-connection").start(() -> handler.accept(connection));
      }
    } catch (IOException e) {
      if (!listener.isClosed()) {
        throw new UncheckedIOException("cannot accept connections on port " + port, e);
      }
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    try {
      if (serverSocket != null) {
        serverSocket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
