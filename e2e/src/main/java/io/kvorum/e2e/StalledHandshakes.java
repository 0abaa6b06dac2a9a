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

/// Connections that begin a TLS handshake and never end it: each sends a valid first message, gets
/// the server's answer, and then sends nothing. Used by one thread.
public final class StalledHandshakes implements AutoCloseable {
  private static final int READ_TIMEOUT_MILLIS = 30_000;

  private final List<Socket> connections = new ArrayList<>();

  private StalledHandshakes() {}

  /// Opens the connections to a port of this machine, and returns when the server has answered all.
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
        throw new IOException("the server has closed the connection during the handshake");
      }
    }
    return handshakes;
  }

  /// The first message of a TLS handshake.
  public static byte[] clientHello() throws IOException {
    try {
      SSLEngine engine = SSLContext.getDefault().createSSLEngine();
      engine.setUseClientMode(true);
      ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
      var _ = engine.wrap(ByteBuffer.allocate(0), hello);
      byte[] sent = new byte[hello.position()];
      hello.flip().get(sent);
      return sent;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK has no TLS", e);
    }
  }

  @Override
  public void close() throws IOException {
    for (Socket connection : connections) {
      connection.close();
    }
  }
}
