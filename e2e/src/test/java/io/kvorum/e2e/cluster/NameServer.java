package io.kvorum.e2e.cluster;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// A UDP DNS server for SRV records (RFC 1035, RFC 2782). Returns NXDOMAIN for all other names.
final class NameServer implements AutoCloseable {
  private static final int HEADER_BYTES = 12;
  private static final int MAX_BYTES = 512;
  private static final int FLAGS_NOERROR = 0x8180;
  private static final int FLAGS_NXDOMAIN = 0x8183;
  private static final int QUESTION_NAME = 0xc000 | HEADER_BYTES;
  private static final int SRV = 33;
  private static final int CLASS_IN = 1;

  private final DatagramSocket socket;
  private final Map<String, List<Target>> services = new ConcurrentHashMap<>();

  /// The host and port of a service.
  record Target(String host, int port) {}

  private NameServer(DatagramSocket socket) {
    this.socket = socket;
  }

  static NameServer start() throws IOException {
    NameServer server = new NameServer(new DatagramSocket(0, InetAddress.getLoopbackAddress()));
    Thread.ofVirtual().start(server::serve);
    return server;
  }

  /// Returns the server address in the format of the `java.naming.provider.url` property.
  String url() {
    return "dns://127.0.0.1:" + socket.getLocalPort();
  }

  void put(String name, List<Target> targets) {
    services.put(name, List.copyOf(targets));
  }

  private void serve() {
    byte[] bytes = new byte[MAX_BYTES];
    try {
      while (true) {
        DatagramPacket packet = new DatagramPacket(bytes, bytes.length);
        socket.receive(packet);
        byte[] response = respond(ByteBuffer.wrap(bytes, 0, packet.getLength()));
        socket.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
      }
    } catch (SocketException _) {
      return; // the server was closed
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private byte[] respond(ByteBuffer query) throws IOException {
    short id = query.getShort(0);
    query.position(HEADER_BYTES);
    StringBuilder name = new StringBuilder();
    for (int length = query.get(); length > 0; length = query.get()) {
      byte[] label = new byte[length];
      query.get(label);
      name.append(name.isEmpty() ? "" : ".").append(new String(label, StandardCharsets.US_ASCII));
    }
    int type = query.getShort();
    byte[] question = new byte[query.position() + 2 - HEADER_BYTES];
    query.get(HEADER_BYTES, question);
    List<Target> targets =
        type == SRV
            ? services.getOrDefault(name.toString().toLowerCase(Locale.ROOT), List.of())
            : List.of();

    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeShort(id);
    out.writeShort(targets.isEmpty() ? FLAGS_NXDOMAIN : FLAGS_NOERROR);
    out.writeShort(1);
    out.writeShort(targets.size());
    out.writeInt(0);
    out.write(question);
    for (Target target : targets) {
      write(target, out);
    }
    return bytes.toByteArray();
  }

  private static void write(Target target, DataOutputStream out) throws IOException {
    byte[] host = target.host().getBytes(StandardCharsets.US_ASCII); // a single label
    out.writeShort(QUESTION_NAME);
    out.writeShort(SRV);
    out.writeShort(CLASS_IN);
    out.writeInt(60);
    out.writeShort(3 * Short.BYTES + 1 + host.length + 1);
    out.writeShort(0);
    out.writeShort(0);
    out.writeShort(target.port());
    out.write(host.length);
    out.write(host);
    out.write(0);
  }

  @Override
  public void close() {
    socket.close();
  }
}
