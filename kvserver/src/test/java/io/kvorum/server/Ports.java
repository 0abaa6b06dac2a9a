package io.kvorum.server;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// Allocates ports for in-process members. The ports are outside the ephemeral range, and each
/// concurrent test process has its own block.
public final class Ports {
  private static final int COUNT = 1_000;

  /// Listens on the port just below this process's block, which reserves the block until it exits.
  private static final ServerSocket RESERVATION = reserveBlock();

  private static final int FIRST = RESERVATION.getLocalPort() + 1;
  private static final AtomicInteger next =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

  private Ports() {}

  private static ServerSocket reserveBlock() {
    for (int port = 4_000; port < 32_000 - COUNT; port += COUNT + 1) {
      try {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
      } catch (IOException _) {
        // another process has this block
      }
    }
    throw new IllegalStateException("no free block of ports");
  }

  /// Returns an unused port.
  public static int free() throws IOException {
    while (true) {
      int port = FIRST + next.getAndIncrement() % COUNT;
      try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return port;
      } catch (BindException _) {
        // the port is in use
      }
    }
  }
}
