package io.kvorum.e2e;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.concurrent.ThreadLocalRandom;

/// Hands out free ports of 127.0.0.1. They are below the ports that Linux assigns to outgoing
/// connections, so a server that was stopped finds its port still free when it starts again.
///
/// A port belongs to this process until the process ends, even while nobody listens on it. To mark
/// it, the process locks the byte at the port's number in a file that all processes of this user
/// share.
public final class Ports {
  private static final int FIRST = 10_000;
  private static final int END = 32_768;

  private static final FileChannel LOCKS = locks();
  private static final BitSet RESERVED = new BitSet(END);

  /// Runs through all ports in turn, so that a port is not handed out again soon.
  private static int next = ThreadLocalRandom.current().nextInt(END - FIRST);

  private Ports() {}

  /// Returns a port on which nobody listens and which no other process has.
  public static synchronized int free() throws IOException {
    for (int i = FIRST; i < END; i++) {
      int port = FIRST + next;
      next = (next + 1) % (END - FIRST);
      if (tryReserve(port) && isFree(port)) {
        return port;
      }
    }
    throw new IOException("no free port");
  }

  /// Whether this process has the port. Takes the port if no other process has it.
  static synchronized boolean tryReserve(int port) throws IOException {
    if (!RESERVED.get(port)) {
      RESERVED.set(port, LOCKS.tryLock(port, 1, false) != null);
    }
    return RESERVED.get(port);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static FileChannel locks() {
    Path file =
        Path.of(
            System.getProperty("java.io.tmpdir"),
            "kvorum-ports-" + System.getProperty("user.name"));
    try {
      return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot open " + file, e);
    }
  }
}
