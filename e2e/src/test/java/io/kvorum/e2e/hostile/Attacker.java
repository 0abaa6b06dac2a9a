package io.kvorum.e2e.hostile;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// The connections of one running [Attack], each on a virtual thread. All rejections are tolerated:
/// a connection closed by the server is reopened after a pause, until the attacker is closed.
final class Attacker implements AutoCloseable {
  private static final Duration RECONNECT_PAUSE = Duration.ofSeconds(1);

  /// A server can apply backpressure by not reading from a socket, which looks like a slow server
  /// to the client. After this timeout the attack counts as delivered anyway.
  private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(20);

  private final Testbed.Member target;
  private final Optional<String> token;
  private final List<Thread> threads = new ArrayList<>();
  private final Semaphore deliveries = new Semaphore(0);
  private final AtomicLong finishedCalls = new AtomicLong();
  private final AtomicLong responseBytes = new AtomicLong();

  /// The behavior of a hostile client on a new connection.
  interface Script {
    void run(Socket socket, Progress progress) throws IOException, InterruptedException;
  }

  /// Tracks progress on one connection across reconnects. Confined to its thread.
  final class Progress {
    private boolean isDelivered;

    void delivered() {
      if (!isDelivered) {
        isDelivered = true;
        deliveries.release();
      }
    }

    void onCallFinished() {
      finishedCalls.incrementAndGet();
    }

    void received(int bytes) {
      responseBytes.addAndGet(bytes);
    }
  }

  Attacker(Testbed.Member target, Optional<String> token) {
    this.target = target;
    this.token = token;
  }

  Testbed.Member target() {
    return target;
  }

  Optional<String> token() {
    return token;
  }

  /// Keeps `connections` × `callsPerConnection` gRPC calls in flight.
  void flood(int connections, int callsPerConnection, Flood flood) {
    byte[] headerBlock = flood.headerBlock(token);
    connect(
        connections,
        target.clientPort(),
        (socket, progress) ->
            new FloodConnection(socket, flood, headerBlock, progress).run(callsPerConnection));
  }

  /// Sends the same bytes on each connection, and holds it open until the server closes it.
  void send(int connections, int port, byte[]... parts) {
    connect(connections, port, (socket, progress) -> sendAndHold(socket, progress, parts));
  }

  static void sendAndHold(Socket socket, Progress progress, byte[]... parts) throws IOException {
    for (byte[] part : parts) {
      socket.getOutputStream().write(part);
    }
    progress.delivered();
    byte[] discarded = new byte[1024];
    for (int read = 0; read >= 0; read = socket.getInputStream().read(discarded)) {
      progress.received(read);
    }
  }

  void connect(int connections, int port, Script script) {
    for (int i = 0; i < connections; i++) {
      threads.add(Thread.startVirtualThread(() -> repeat(port, script)));
    }
  }

  private void repeat(int port, Script script) {
    Progress progress = new Progress();
    try {
      while (true) {
        try (Socket socket = new Socket()) {
          socket.setTcpNoDelay(true);
          socket.setSoLinger(true, 0); // leaves no port in TIME_WAIT
          socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
          script.run(socket, progress);
        } catch (IOException _) {
          // Rejected by the server, or closed by an interrupt.
        }
        progress.delivered();
        Thread.sleep(RECONNECT_PAUSE);
      }
    } catch (InterruptedException _) {
      // The attack is over.
    }
  }

  /// Waits until the server has accepted, rejected or stalled the first wave on every connection.
  void awaitDelivered() throws InterruptedException {
    var _ = deliveries.tryAcquire(threads.size(), DELIVERY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /// Returns the number of gRPC calls the server has completed or rejected.
  long finishedCalls() {
    return finishedCalls.get();
  }

  /// Returns the total response bytes so far. A rejected gRPC call contributes none.
  long responseBytes() {
    return responseBytes.get();
  }

  /// Resets all connections. Interrupting a virtual thread closes the socket it is blocked on.
  @Override
  public void close() {
    threads.forEach(Thread::interrupt);
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
