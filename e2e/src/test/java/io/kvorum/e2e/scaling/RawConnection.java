package io.kvorum.e2e.scaling;

import static io.kvorum.e2e.badinput.RawHttp2.END_HEADERS;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.badinput.RawHttp2;
import io.kvorum.e2e.badinput.RawHttp2.FrameType;
import io.kvorum.e2e.badinput.RawHttp2.Header;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;

/// An HTTP/2 connection of the attacker, for the frames that a gRPC client would not send.
final class RawConnection implements AutoCloseable {
  private static final int ACK = 1;

  private final Socket socket;
  private final OutputStream out;
  private final DataInputStream in;
  private final String token;
  private int unacknowledgedSettings;

  /// Connects, and waits until the member has accepted the connection.
  RawConnection(Client attacker) throws IOException {
    token = attacker.token();
    socket = new Socket(InetAddress.getLoopbackAddress(), attacker.port());
    socket.setTcpNoDelay(true);
    out = new BufferedOutputStream(socket.getOutputStream());
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    out.write(RawHttp2.preface());
    flush();
  }

  /// Starts the connection's first `count` calls, which are watches without a request.
  RawConnection withStreams(int count) throws IOException {
    byte[] headers =
        ByteString.copyFrom(RawHttp2.grpcHeaders("etcdserverpb.Watch/Watch"))
            .concat(ByteString.copyFrom(RawHttp2.headers(List.of(new Header("token", token)))))
            .toByteArray();
    for (int i = 0; i < count; i++) {
      send(FrameType.HEADERS, END_HEADERS, 2 * i + 1, headers);
    }
    flush();
    return this;
  }

  void send(FrameType type, int flags, int stream, byte[] payload) throws IOException {
    unacknowledgedSettings += type == FrameType.SETTINGS ? 1 : 0;
    out.write(RawHttp2.frame(type, flags, stream, payload));
  }

  /// Waits until the member has processed all frames, or has closed the connection.
  void flush() throws IOException {
    try {
      send(FrameType.SETTINGS, 0, 0, new byte[0]);
      out.flush();
      while (unacknowledgedSettings > 0) {
        int lengthAndType = in.readInt();
        boolean isAck = (in.readUnsignedByte() & ACK) != 0;
        in.skipNBytes(Integer.BYTES + (lengthAndType >>> 8));
        if (isAck && FrameType.of(lengthAndType & 0xff) == FrameType.SETTINGS) {
          unacknowledgedSettings--;
        }
      }
    } catch (EOFException | SocketException _) {
      // Closing the connection is a valid defense.
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
