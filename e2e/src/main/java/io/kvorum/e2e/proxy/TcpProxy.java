package io.kvorum.e2e.proxy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;

/// A proxy between two processes on this machine, with faults that a test controls: it can block or
/// delay either direction, reset connections, and refuse new ones.
public final class TcpProxy implements AutoCloseable {
  /// The direction in which data flows.
  public enum Direction {
    /// From the process that connected to the proxy to the one behind it.
    FORWARD,
    /// From the process behind the proxy to the one that connected.
    BACKWARD
  }

  private final ServerSocket serverSocket;
  private final InetSocketAddress target;
  private final Link forward = new Link();
  private final Link backward = new Link();
  private final Relay relay;
  private volatile boolean isRefusing;

  private TcpProxy(ServerSocket serverSocket, InetSocketAddress target) {
    this.serverSocket = serverSocket;
    this.target = target;
    this.relay = new Relay(target, forward, backward);
  }

  /// Listens on a free port of 127.0.0.1 for connections to `target`.
  public static TcpProxy to(InetSocketAddress target) throws IOException {
    TcpProxy proxy =
        new TcpProxy(new ServerSocket(0, 128, InetAddress.getLoopbackAddress()), target);
    Thread.ofVirtual().name("proxy-accept").start(proxy::accept);
    return proxy;
  }

  public int port() {
    return serverSocket.getLocalPort();
  }

  /// Holds back all data in this direction, on present and new connections.
  public void block(Direction direction) {
    link(direction).block();
  }

  /// Delays all data in this direction.
  public void delay(Direction direction, Duration delay) {
    link(direction).delay(delay);
  }

  /// Breaks all connections with a reset.
  public void reset() {
    relay.reset();
  }

  /// Closes new connections at once.
  public void refuse() {
    isRefusing = true;
  }

  /// Ends all faults. Data that was held back is delivered.
  public void heal() {
    isRefusing = false;
    for (Direction direction : Direction.values()) {
      link(direction).heal();
    }
  }

  private Link link(Direction direction) {
    return switch (direction) {
      case FORWARD -> forward;
      case BACKWARD -> backward;
    };
  }

  @Override
  public void close() {
    try {
      serverSocket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    relay.close();
    heal(); // wakes the waiting threads, which then find their sockets closed
  }

  private void accept() {
    try {
      while (true) {
        Socket client = serverSocket.accept();
        if (isRefusing) {
          Relay.abort(client);
        } else {
          relay.connect(client);
        }
      }
    } catch (IOException e) {
      if (!serverSocket.isClosed()) {
        throw new UncheckedIOException(
            "the proxy before " + target + " cannot accept connections", e);
      }
    }
  }
}
