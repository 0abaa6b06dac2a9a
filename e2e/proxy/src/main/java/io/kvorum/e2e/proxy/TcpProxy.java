package io.kvorum.e2e.proxy;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;

/// A fault-injecting TCP proxy on the loopback interface. It can block, delay or throttle either
/// direction, reset connections, and refuse new ones.
public final class TcpProxy implements Closeable {
  /// The direction in which data flows.
  public enum Direction {
    /// From the client to the target.
    FORWARD,
    /// From the target to the client.
    BACKWARD
  }

  private final ServerSocket serverSocket;
  private final Link forward = new Link();
  private final Link backward = new Link();
  private volatile Relay relay;
  private volatile boolean isRefusing;

  private TcpProxy(ServerSocket serverSocket, InetSocketAddress target) {
    this.serverSocket = serverSocket;
    this.relay = new Relay(target, forward, backward);
  }

  /// Starts a proxy to `target` on a free loopback port.
  public static TcpProxy start(InetSocketAddress target) throws IOException {
    return start(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), target);
  }

  /// Starts a proxy to `target` that listens on `address`.
  public static TcpProxy start(InetSocketAddress address, InetSocketAddress target)
      throws IOException {
    TcpProxy proxy =
        new TcpProxy(new ServerSocket(address.getPort(), 128, address.getAddress()), target);
    Thread.ofVirtual().name("proxy-accept").start(proxy::accept);
    return proxy;
  }

  public int port() {
    return serverSocket.getLocalPort();
  }

  public InetSocketAddress address() {
    return new InetSocketAddress(serverSocket.getInetAddress(), port());
  }

  public URI url() {
    return URI.create("http://" + serverSocket.getInetAddress().getHostAddress() + ":" + port());
  }

  /// Blocks both directions, but still accepts connections, like a process that has been stopped.
  public void freeze() {
    forward.block();
    backward.block();
  }

  /// Blocks one direction of all current and future connections.
  public void block(Direction direction) {
    link(direction).block();
  }

  /// Adds latency in one direction.
  public void delay(Direction direction, Duration delay) {
    link(direction).delay(delay);
  }

  /// Limits the rate of each direction, which all connections share.
  public void throttle(double bitsPerSecond) {
    forward.throttle(bitsPerSecond);
    backward.throttle(bitsPerSecond);
  }

  /// Resets new connections once clients have sent this many more bytes. [#heal] does not undo it.
  public void disconnectAfter(long bytes) {
    relay.disconnectAfter(bytes);
  }

  /// Returns how many bytes of clients have been forwarded since the last [#disconnectAfter].
  public long forwardedBytes() {
    return relay.forwardedBytes();
  }

  /// Keeps the existing connections open, but discards all that their clients send from now on.
  public void discardBytes() {
    relay.discardBytes();
  }

  /// Resets all connections.
  public void reset() {
    relay.reset();
  }

  /// Resets all connections, and forwards new ones to another target, as a load balancer does.
  public void redirect(InetSocketAddress target) {
    Relay previous = relay;
    relay = new Relay(target, forward, backward);
    previous.close();
  }

  /// Like [#redirect(InetSocketAddress)], for the host and port of a URL.
  public void redirect(URI target) {
    redirect(new InetSocketAddress(target.getHost(), target.getPort()));
  }

  /// Resets new connections as soon as they are accepted.
  public void refuseConnections() {
    isRefusing = true;
  }

  /// Clears all faults, and delivers any buffered data.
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
    heal(); // Wakes blocked threads so that they notice the closed sockets.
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
            "the proxy on port " + port() + " cannot accept connections", e);
      }
    }
  }
}
