package io.kvorum.e2e.proxy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Forwards connections to one target. Each direction is subject to the faults of its [Link].
///
/// Each direction of a connection buffers up to 256 KiB and then applies backpressure to the
/// sender.
public final class Relay {
  private static final int CHUNK_BYTES = 8 << 10;
  private static final int MAX_BUFFERED_CHUNKS = 32;

  private record Chunk(ByteBuffer bytes, long arrivalNanos) {
    static final Chunk EOF = new Chunk(ByteBuffer.allocate(0), 0);
  }

  /// The number of bytes after which a connection breaks.
  private record Quota(AtomicLong used, long limit) {
    long remaining() {
      return limit - used.get();
    }
  }

  private final InetSocketAddress target;
  private final Link forward;
  private final Link backward;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicLong forwardedBytes = new AtomicLong();
  private volatile long maxForwardedBytes = Long.MAX_VALUE;
  private volatile Set<Socket> ignored = Set.of();
  private volatile boolean isClosed;

  /// Creates a relay.
  ///
  /// @param forward the link to `target`
  /// @param backward the link from `target`
  public Relay(InetSocketAddress target, Link forward, Link backward) {
    this.target = target;
    this.forward = forward;
    this.backward = backward;
  }

  /// Resets all connections.
  public void reset() {
    sockets.forEach(Relay::abort);
  }

  /// Resets all connections, including any that are being established.
  public void close() {
    isClosed = true;
    reset();
  }

  void disconnectAfter(long bytes) {
    forwardedBytes.set(0);
    maxForwardedBytes = bytes;
  }

  long forwardedBytes() {
    return forwardedBytes.get();
  }

  void discardBytes() {
    ignored = Set.copyOf(sockets);
  }

  /// Connects `client` to the target, or resets it if the target is unreachable.
  public void connect(Socket client) {
    long limit = maxForwardedBytes;
    Thread.ofVirtual()
        .name("proxy-connection")
        .start(() -> {
          Socket server = new Socket();
          try {
            sockets.add(client);
            server.connect(target);
            sockets.add(server);
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            pump(client, server, forward, new Quota(forwardedBytes, limit));
            pump(server, client, backward, new Quota(new AtomicLong(), Long.MAX_VALUE));
            if (isClosed) {
              reset();
            }
          } catch (IOException _) {
            abortBoth(client, server);
          }
        });
  }

  private void pump(Socket from, Socket to, Link link, Quota quota) {
    BlockingQueue<Chunk> inFlight = new ArrayBlockingQueue<>(MAX_BUFFERED_CHUNKS);
    Thread.ofVirtual().name("proxy-read").start(() -> read(from, to, inFlight));
    Thread.ofVirtual().name("proxy-write").start(() -> write(from, to, inFlight, link, quota));
  }

  private void read(Socket from, Socket to, BlockingQueue<Chunk> inFlight) {
    byte[] buffer = new byte[CHUNK_BYTES];
    try {
      try {
        var in = from.getInputStream();
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
          inFlight.put(new Chunk(ByteBuffer.wrap(Arrays.copyOf(buffer, read)), System.nanoTime()));
        }
      } catch (IOException _) {
        abortBoth(from, to); // Propagates the reset to the other side.
      }
      inFlight.put(Chunk.EOF);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void write(
      Socket from, Socket to, BlockingQueue<Chunk> inFlight, Link link, Quota quota) {
    boolean isBroken = false;
    try {
      for (Chunk chunk = inFlight.take(); chunk.bytes().hasRemaining(); chunk = inFlight.take()) {
        link.await(chunk.bytes().remaining(), chunk.arrivalNanos());
        if (link == forward && ignored.contains(from)) {
          continue;
        }
        isBroken = isBroken || !tryWrite(to, chunk, quota);
        if (isBroken) {
          abortBoth(from, to); // Keep draining, so that the reader does not block.
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    halfClose(from, to);
  }

  private static boolean tryWrite(Socket to, Chunk chunk, Quota quota) {
    int length = Math.clamp(quota.remaining(), 0, chunk.bytes().remaining());
    quota.used().addAndGet(length);
    boolean hasQuota = quota.remaining() > 0;
    try {
      to.getOutputStream().write(chunk.bytes().array(), 0, length);
      return hasQuota;
    } catch (IOException _) {
      return false;
    }
  }

  /// Propagates end-of-stream, and closes both sockets once both directions are done.
  private void halfClose(Socket from, Socket to) {
    try {
      to.shutdownOutput();
      if (from.isOutputShutdown()) {
        sockets.remove(from);
        sockets.remove(to);
        from.close();
        to.close();
      }
    } catch (IOException _) {
      abortBoth(from, to);
    }
  }

  /// Resets both sockets, which also unblocks the threads that use them.
  private void abortBoth(Socket first, Socket second) {
    sockets.remove(first);
    sockets.remove(second);
    abort(first);
    abort(second);
  }

  /// Closes a socket with RST instead of FIN.
  static void abort(Socket socket) {
    try {
      socket.setSoLinger(true, 0);
      socket.close();
    } catch (IOException _) {
      return; // Already closed.
    }
  }
}
