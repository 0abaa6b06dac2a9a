package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import io.kvorum.raft.proto.Handshake;
import io.kvorum.raft.proto.HandshakeReply;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/// A plain socket to a peer port, for sending invalid traffic.
final class RawPeer implements Closeable {
  private static final int TIMEOUT_MILLIS = 15_000;

  private final Socket socket;

  RawPeer(InetSocketAddress address) throws IOException {
    socket = new Socket();
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.connect(address, TIMEOUT_MILLIS);
  }

  String localAddress() {
    return socket.getLocalSocketAddress().toString();
  }

  void setReadTimeout(int millis) throws IOException {
    socket.setSoTimeout(millis);
  }

  RawPeer write(byte[] bytes) throws IOException {
    OutputStream out = socket.getOutputStream();
    out.write(bytes);
    out.flush();
    return this;
  }

  RawPeer write(String text) throws IOException {
    return write(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  RawPeer writeInt(int value) throws IOException {
    return write(ByteBuffer.allocate(4).putInt(value).array());
  }

  RawPeer writeFrame(byte[] bytes) throws IOException {
    return write(ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes).array());
  }

  RawPeer sendHandshake(PeerIdentity peerIdentity) throws IOException {
    return writeFrame(handshakeBytes(HandshakeValidator.MAX_VERSION, peerIdentity));
  }

  static byte[] handshakeBytes(int version, PeerIdentity peerIdentity) {
    return handshake(version, peerIdentity).build().toByteArray();
  }

  static byte[] requestedSnapshotHandshake(PeerIdentity peerIdentity) {
    return handshake(HandshakeValidator.MAX_VERSION, peerIdentity)
        .setPurpose(Handshake.Purpose.REVERSE_SNAPSHOT)
        .build()
        .toByteArray();
  }

  private static Handshake.Builder handshake(int version, PeerIdentity peerIdentity) {
    return Handshake.newBuilder()
        .setProtocolVersion(version)
        .setClusterId(peerIdentity.clusterId())
        .setMemberId(peerIdentity.member().value())
        .setStoreUuid(uuid(peerIdentity.storeUuid()))
        .setBootEpoch(peerIdentity.bootEpoch());
  }

  private static ByteString uuid(UUID uuid) {
    ByteBuffer bytes = ByteBuffer.allocate(16);
    bytes.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits()).flip();
    return ByteString.copyFrom(bytes);
  }

  HandshakeReply readReply() throws IOException {
    return HandshakeReply.parseFrom(nextFrame());
  }

  byte[] nextFrame() throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] bytes = new byte[in.readInt()];
    in.readFully(bytes);
    return bytes;
  }

  /// Reads until EOF.
  String readToEof() throws IOException {
    StringBuilder text = new StringBuilder();
    byte[] bytes = new byte[4096];
    try {
      int read = socket.getInputStream().read(bytes);
      while (read >= 0) {
        text.append(new String(bytes, 0, read, StandardCharsets.ISO_8859_1));
        read = socket.getInputStream().read(bytes);
      }
    } catch (SocketException e) {
      // a reset also counts as EOF
    }
    return text.toString();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
