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
  private static final int COUNT = 2_000;
  private static final int FIRST = 4_000 + COUNT * Integer.getInteger("surefire.forkNumber", 0);
  private static final AtomicInteger next =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

  private Ports() {}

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
