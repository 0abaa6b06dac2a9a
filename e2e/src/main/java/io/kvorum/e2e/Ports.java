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

/// Allocates free loopback ports below Linux's ephemeral range, so that an outgoing connection
/// cannot take a server's port while it restarts.
///
/// A port stays reserved until this process exits, even when nothing listens on it. The reservation
/// is a one-byte lock, at the offset of the port number, on a file shared by all of the user's
/// processes.
public final class Ports {
  private static final int MIN_PORT = 10_000;
  private static final int MAX_PORT_EXCLUSIVE = 32_768;

  private static final FileChannel LOCK_FILE = openLockFile();
  private static final BitSet RESERVED = new BitSet(MAX_PORT_EXCLUSIVE);

  /// Advances round-robin, so that a port is not reused for a long time.
  private static int next = ThreadLocalRandom.current().nextInt(MAX_PORT_EXCLUSIVE - MIN_PORT);

  private Ports() {}

  /// Returns a port that is neither in use nor reserved by another process.
  public static synchronized int allocate() throws IOException {
    for (int i = MIN_PORT; i < MAX_PORT_EXCLUSIVE; i++) {
      int port = MIN_PORT + next;
      next = (next + 1) % (MAX_PORT_EXCLUSIVE - MIN_PORT);
      if (tryReserve(port) && isFree(port)) {
        return port;
      }
    }
    throw new IOException("no free port");
  }

  /// Reserves the port if possible, and returns whether this process holds the reservation.
  static synchronized boolean tryReserve(int port) throws IOException {
    if (!RESERVED.get(port)) {
      RESERVED.set(port, LOCK_FILE.tryLock(port, 1, false) != null);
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

  private static FileChannel openLockFile() {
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
