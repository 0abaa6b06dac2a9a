package io.kvorum.e2e.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/// Forwards TCP connections between two ports of this machine, at a rate that they all share. At a
/// gigabit per second, that takes much less CPU time than an emulated link.
public final class ThrottledProxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 128 << 10;

  /// How much unused time the link may make up for. Threads wake up late on a busy machine.
  private static final long BURST_NANOS = Duration.ofMillis(10).toNanos();

  private final ServerSocket listener;
  private final int targetPort;
  private final double nanosPerByte;
  private final AtomicLong busyUntilNanos = new AtomicLong(System.nanoTime());

  public ThrottledProxy(int port, int targetPort, double bitsPerSecond) throws IOException {
    this.listener = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
    this.targetPort = targetPort;
    this.nanosPerByte = 8e9 / bitsPerSecond;
    var _ = Thread.ofPlatform().daemon().start(this::accept);
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        var _ = Thread.ofPlatform().daemon().start(() -> serve(client));
      } catch (IOException _) {
        // The proxy was closed.
      }
    }
  }

  private void serve(Socket client) {
    try (client;
        Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
      var _ = Thread.ofPlatform().daemon().start(() -> forward(server, client));
      forward(client, server);
    } catch (IOException _) {
      // The target is not listening, which the client learns from the closed connection.
    }
  }

  private void forward(Socket from, Socket to) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
        awaitLink(length);
        to.getOutputStream().write(buffer, 0, length);
      }
    } catch (IOException | InterruptedException _) {
      // One side has closed its connection, and now the other one is closed too.
    }
  }

  private void awaitLink(int bytes) throws InterruptedException {
    long nowNanos = System.nanoTime();
    long sentNanos =
        busyUntilNanos.updateAndGet(
            busy -> Math.max(busy, nowNanos - BURST_NANOS) + (long) (bytes * nanosPerByte));
    Thread.sleep(Duration.ofNanos(sentNanos - nowNanos));
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
