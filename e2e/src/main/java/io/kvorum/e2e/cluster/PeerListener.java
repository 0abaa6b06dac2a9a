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

/// Listens at the address that a member advertises, as long as the member's process runs. So
/// connections to a dead member are refused, as the kernel would refuse them without this proxy.
final class PeerListener implements AutoCloseable {
  private static final int BACKLOG = 128;
  private static final int POLL_MILLIS = 5;

  private final int port;
  private final BooleanSupplier isRunning;
  private final Consumer<Socket> handler;
  private @Nullable ServerSocket serverSocket; // while the process runs
  private boolean isClosed;

  /// Starts to follow the member's process.
  ///
  /// @param callers receives every connection, in a thread of its own
  PeerListener(int port, BooleanSupplier isRunning, Consumer<Socket> handler) {
    this.port = port;
    this.isRunning = isRunning;
    this.handler = handler;
    Thread.ofVirtual().name("front-" + port).start(this::monitor);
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
      ServerSocket opened = new ServerSocket(port, BACKLOG, InetAddress.getLoopbackAddress());
      serverSocket = opened;
      Thread.ofVirtual().name("front-accept").start(() -> accept(opened));
    } else if (!shouldListen && serverSocket != null) {
      serverSocket.close();
      serverSocket = null;
    }
    return true;
  }

  private void accept(ServerSocket from) {
    try {
      while (true) {
        Socket connection = from.accept();
        Thread.ofVirtual().name("front-connection").start(() -> handler.accept(connection));
      }
    } catch (IOException e) {
      if (!from.isClosed()) {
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
