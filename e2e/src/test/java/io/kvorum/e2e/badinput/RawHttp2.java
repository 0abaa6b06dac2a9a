package io.kvorum.e2e.badinput;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/// An HTTP/2 connection on which a test can send arbitrary bytes, including invalid ones.
///
/// Each frame is written separately. Closing resets the connection.
public final class RawHttp2 implements AutoCloseable {
  static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
  static final int MAX_WINDOW = Integer.MAX_VALUE;

  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
  private static final int INITIAL_WINDOW = 65_535;
  private static final int HEADER_BYTES = 9;
  private static final int INITIAL_WINDOW_SIZE = 4;
  private static final int MAX_FRAME_BYTES = 16_384;
  private static final int MIN_MULTIBYTE_LENGTH = 127;
  private static final int FIRST_STATIC_STATUS = 8;
  private static final List<String> STATIC_STATUSES =
      List.of("200", "204", "206", "304", "400", "404", "500");

  private final Socket socket;
  private final OutputStream out;
  private final DataInputStream in;

  private RawHttp2(Socket socket) throws IOException {
    this.socket = socket;
    this.out = socket.getOutputStream();
    this.in = new DataInputStream(socket.getInputStream());
  }

  /// The frame types of RFC 9113 §6.
  public enum FrameType {
    DATA(0),
    HEADERS(1),
    RST_STREAM(3),
    SETTINGS(4),
    PUSH_PROMISE(5),
    PING(6),
    GOAWAY(7),
    WINDOW_UPDATE(8),
    CONTINUATION(9),
    UNKNOWN(0x42);

    private final int code;

    FrameType(int code) {
      this.code = code;
    }

    public static FrameType of(int code) {
      for (FrameType type : values()) {
        if (type.code == code) {
          return type;
        }
      }
      return UNKNOWN;
    }
  }

  public static final int END_STREAM = 1;
  public static final int END_HEADERS = 4;

  /// A request header.
  public record Header(String name, String value) {}

  /// A frame received from the server.
  record Frame(FrameType type, int flags, int stream, ByteString payload) {}

  /// Returns the client connection preface, without the SETTINGS frame.
  public static byte[] preface() {
    return PREFACE.clone();
  }

  /// Connects without sending anything.
  static RawHttp2 connectWithoutPreface(int port) throws IOException {
    Socket socket = new Socket();
    socket.setTcpNoDelay(true);
    socket.setSoLinger(true, 0);
    socket.connect(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port), CONNECT_TIMEOUT_MILLIS);
    return new RawHttp2(socket);
  }

  /// Connects and sends the connection preface, advertising a window of `window` bytes for the
  /// connection and each stream.
  static RawHttp2 connectWithPreface(int port, int window) throws IOException {
    RawHttp2 connection = connectWithoutPreface(port);
    connection.write(PREFACE);
    connection.write(
        frame(
            FrameType.SETTINGS,
            0,
            0,
            ByteBuffer.allocate(6).putShort((short) INITIAL_WINDOW_SIZE).putInt(window).array()));
    connection.write(
        frame(
            FrameType.WINDOW_UPDATE,
            0,
            0,
            ByteBuffer.allocate(4).putInt(Math.max(1, window - INITIAL_WINDOW)).array()));
    return connection;
  }

  void write(byte[] bytes) throws IOException {
    out.write(bytes);
    out.flush();
  }

  /// Starts a gRPC call and sends one message. If `endStream` is true, half-closes the stream.
  void call(int stream, String method, byte[] message, boolean endStream) throws IOException {
    write(frame(FrameType.HEADERS, END_HEADERS, stream, grpcHeaders(method)));
    ByteBuffer body =
        ByteBuffer.allocate(5 + message.length).put((byte) 0).putInt(message.length).put(message);
    write(frame(FrameType.DATA, endStream ? END_STREAM : 0, stream, body.array()));
  }

  public static byte[] grpcHeaders(String method) {
    return headers(
        List.of(
            new Header(":method", "POST"),
            new Header(":scheme", "http"),
            new Header(":path", "/" + method),
            new Header(":authority", "localhost"),
            new Header("te", "trailers"),
            new Header("content-type", "application/grpc")));
  }

  /// Encodes headers as HPACK literals, without indexing or compression (RFC 7541 §6.2.2).
  public static byte[] headers(List<Header> fields) {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (Header field : fields) {
      block.write(0);
      for (String text : List.of(field.name(), field.value())) {
        if (text.length() >= MIN_MULTIBYTE_LENGTH) {
          throw new IllegalArgumentException("too long for this encoder: " + text);
        }
        block.write(text.length());
        block.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
      }
    }
    return block.toByteArray();
  }

  public static byte[] frame(FrameType type, int flags, int stream, byte[] payload) {
    return frame(type, flags, stream, payload.length, payload);
  }

  /// Builds a frame whose header declares `length` bytes, regardless of the payload size.
  static byte[] frame(FrameType type, int flags, int stream, int length, byte[] payload) {
    return ByteBuffer.allocate(HEADER_BYTES + payload.length)
        .put((byte) (length >>> 16))
        .putShort((short) length)
        .put((byte) type.code)
        .put((byte) flags)
        .putInt(stream)
        .put(payload)
        .array();
  }

  /// Returns the next frame on `stream`.
  Frame next(int stream, Duration timeout) throws IOException {
    socket.setSoTimeout(Math.toIntExact(timeout.toMillis()));
    while (true) {
      int lengthAndType = in.readInt();
      int flags = in.readUnsignedByte();
      int frameStreamId = in.readInt();
      byte[] payload = new byte[lengthAndType >>> 8];
      in.readFully(payload);
      if (payload.length > MAX_FRAME_BYTES) {
        throw new IOException("a frame of " + payload.length + " bytes");
      }
      if (frameStreamId == stream) {
        return new Frame(
            FrameType.of(lengthAndType & 0xff), flags, frameStreamId, ByteString.copyFrom(payload));
      }
    }
  }

  /// Reads until the server closes the connection or resets `stream`.
  ///
  /// @return `closed`, `reset`, `complete` if the stream ended normally, or `open` if none of these
  ///   happened within `timeout`
  String outcome(int stream, Duration timeout) throws IOException {
    try {
      while (true) {
        Frame frame = next(stream, timeout);
        if (frame.type() == FrameType.RST_STREAM) {
          return "reset";
        }
        boolean endStream = (frame.flags() & END_STREAM) != 0;
        if (endStream && (frame.type() == FrameType.DATA || frame.type() == FrameType.HEADERS)) {
          return "complete";
        }
      }
    } catch (SocketTimeoutException e) {
      return "open";
    } catch (EOFException | SocketException e) {
      return "closed";
    }
  }

  /// Writes `bytes` and returns [#outcome]. The server may close the connection before it has read
  /// all of them.
  String send(byte[] bytes, int stream, Duration timeout) throws IOException {
    try {
      write(bytes);
    } catch (SocketException e) {
      return "closed";
    }
    return outcome(stream, timeout);
  }

  /// Returns the HTTP status of the response on `stream`, which must be in the HPACK static table
  /// (RFC 7541, appendix A).
  String status(int stream, Duration timeout) throws IOException {
    Frame head = next(stream, timeout);
    while (head.type() != FrameType.HEADERS) {
      head = next(stream, timeout);
    }
    int index = head.payload().byteAt(0) & 0x7f;
    return STATIC_STATUSES.get(index - FIRST_STATIC_STATUS);
  }

  /// Reads until the server closes the connection, and returns the data as a string.
  String readToString(Duration timeout) throws IOException {
    socket.setSoTimeout(Math.toIntExact(timeout.toMillis()));
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    for (int next = in.read(); next >= 0; next = in.read()) {
      text.write(next);
    }
    return text.toString(StandardCharsets.US_ASCII);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
