package io.kvorum.e2e;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/// Connections that stall in the TLS handshake: each sends a valid ClientHello, receives the
/// server's response, and then goes silent. Not thread-safe.
public final class StalledHandshakes implements AutoCloseable {
  private static final int READ_TIMEOUT_MILLIS = 30_000;

  private final List<Socket> connections = new ArrayList<>();

  private StalledHandshakes() {}

  /// Opens `count` connections to a local port, and waits until the server has responded on each.
  public static StalledHandshakes open(int port, int count) throws IOException {
    StalledHandshakes handshakes = new StalledHandshakes();
    byte[] hello = clientHello();
    for (int i = 0; i < count; i++) {
      Socket connection = new Socket(InetAddress.getLoopbackAddress(), port);
      handshakes.connections.add(connection);
      connection.setSoTimeout(READ_TIMEOUT_MILLIS);
      connection.getOutputStream().write(hello);
    }
    for (Socket connection : handshakes.connections) {
      if (connection.getInputStream().read() < 0) {
        throw new IOException("the server closed the connection during the handshake");
      }
    }
    return handshakes;
  }

  /// Returns a TLS ClientHello record.
  public static byte[] clientHello() throws IOException {
    try {
      SSLEngine engine = SSLContext.getDefault().createSSLEngine();
      engine.setUseClientMode(true);
      ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
      var _ = engine.wrap(ByteBuffer.allocate(0), hello);
      byte[] bytes = new byte[hello.position()];
      hello.flip().get(bytes);
      return bytes;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK does not support TLS", e);
    }
  }

  @Override
  public void close() throws IOException {
    for (Socket connection : connections) {
      connection.close();
    }
  }
}
