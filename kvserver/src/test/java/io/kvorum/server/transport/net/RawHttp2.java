package io.kvorum.server.transport.net;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// A frame-level HTTP/2 client on a plain socket, for simulating misbehaving clients.
public final class RawHttp2 implements AutoCloseable {
  public static final int DATA = 0;
  public static final int HEADERS = 1;
  public static final int RST_STREAM = 3;
  public static final int SETTINGS = 4;
  public static final int PING = 6;
  public static final int GOAWAY = 7;
  public static final int WINDOW_UPDATE = 8;
  private static final int ACK = 1;
  public static final int END_STREAM = 1;
  public static final int END_HEADERS = 4;
  public static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final int READ_TIMEOUT_MILLIS = 20_000;

  /// A raw frame.
  public record Frame(int type, int flags, int stream, ByteString payload) {
    public boolean isEndOfStream() {
      return (type == DATA || type == HEADERS) && (flags & END_STREAM) != 0;
    }
  }

  /// A complete response.
  public record Response(Http2Headers headers, String body, Http2Headers trailers) {}

  private final Socket socket;
  private final OutputStream out;
  private final DataInputStream in;
  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();

  public RawHttp2(InetSocketAddress address) throws IOException {
    this(new Socket(address.getAddress(), address.getPort()));
  }

  public RawHttp2(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(READ_TIMEOUT_MILLIS);
    out = socket.getOutputStream();
    in = new DataInputStream(socket.getInputStream());
  }

  public RawHttp2 sendPreface() throws IOException {
    out.write(PREFACE);
    send(SETTINGS, 0, 0, new byte[0]);
    return this;
  }

  public void sendRaw(byte[] bytes) throws IOException {
    out.write(bytes);
    out.flush();
  }

  public void send(int type, int flags, int stream, byte[] payload) throws IOException {
    sendRaw(frame(type, flags, stream, payload));
  }

  /// Sends the pings in a single write, because the server closes the connection after too many.
  public void ping(int count) throws IOException {
    ByteBuf pings = Unpooled.buffer();
    for (int i = 0; i < count; i++) {
      pings.writeBytes(frame(PING, 0, 0, new byte[8]));
    }
    sendRaw(ByteBufUtil.getBytes(pings));
  }

  public void acknowledge(Frame ping) throws IOException {
    send(PING, ACK, 0, ping.payload().toByteArray());
  }

  private static byte[] frame(int type, int flags, int stream, byte[] payload) {
    ByteBuf frame = Unpooled.buffer(9 + payload.length);
    frame.writeMedium(payload.length).writeByte(type).writeByte(flags).writeInt(stream);
    frame.writeBytes(payload);
    return ByteBufUtil.getBytes(frame);
  }

  /// Sends request headers. `type` is the content type (omitted if empty); `extraHeaders` holds
  /// alternating names and values.
  public void request(
      int stream, String method, String path, String type, int flags, String... extraHeaders)
      throws IOException, Http2Exception {
    Http2Headers headers =
        new DefaultHttp2Headers().method(method).path(path).scheme("http").authority("h:1");
    if (!type.isEmpty()) {
      headers.add("content-type", type).add("te", "trailers");
    }
    for (int i = 0; i < extraHeaders.length; i += 2) {
      headers.add(extraHeaders[i], extraHeaders[i + 1]);
    }
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(stream, headers, block);
    send(HEADERS, flags | END_HEADERS, stream, ByteBufUtil.getBytes(block));
  }

  /// Sends a complete body of zeros, respecting the stream's flow-control window.
  public void sendBody(int stream, int bytes) throws IOException {
    sendPartialBody(stream, bytes);
    send(DATA, END_STREAM, stream, new byte[0]);
  }

  public void sendPartialBody(int stream, int bytes) throws IOException {
    int window = PortLimits.STREAM_WINDOW_BYTES;
    for (int left = bytes; left > 0; ) {
      int next = Math.min(left, 16_000);
      while (window < next) {
        Frame update = readUntil(WINDOW_UPDATE);
        window += update.stream() == stream ? update.payload().asReadOnlyByteBuffer().getInt() : 0;
      }
      send(DATA, 0, stream, new byte[next]);
      window -= next;
      left -= next;
    }
  }

  public void openWindow(int stream, int bytes) throws IOException {
    send(WINDOW_UPDATE, 0, stream, ByteBuffer.allocate(4).putInt(bytes).array());
  }

  /// Returns the next response headers on `stream`.
  public Http2Headers headers(int stream) throws IOException, Http2Exception {
    return decoder.decodeHeaders(
        stream, Unpooled.wrappedBuffer(readUntil(HEADERS).payload().asReadOnlyByteBuffer()));
  }

  /// Returns the next frame of any type. Throws [EOFException] if the server has closed the
  /// connection.
  public Frame read() throws IOException {
    byte[] head = in.readNBytes(9);
    if (head.length < 9) {
      throw new EOFException();
    }
    ByteBuf frame = Unpooled.wrappedBuffer(head);
    int length = frame.readUnsignedMedium();
    return new Frame(
        frame.readUnsignedByte(),
        frame.readUnsignedByte(),
        frame.readInt(),
        ByteString.copyFrom(in.readNBytes(length)));
  }

  public Frame readUntil(int type) throws IOException {
    Frame frame = read();
    while (frame.type() != type) {
      frame = read();
    }
    return frame;
  }

  /// Reads frames until the response on `stream` is complete.
  public Response readResponse(int stream) throws IOException, Http2Exception {
    Http2Headers first = new DefaultHttp2Headers();
    Http2Headers last = new DefaultHttp2Headers();
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    Frame frame = read();
    while (true) {
      if (frame.type() == HEADERS) {
        Http2Headers headers =
            decoder.decodeHeaders(
                frame.stream(), Unpooled.wrappedBuffer(frame.payload().asReadOnlyByteBuffer()));
        first = first.isEmpty() ? headers : first;
        last = headers;
      } else if (frame.type() == DATA && frame.stream() == stream) {
        body.writeBytes(frame.payload().toByteArray());
      }
      if (frame.isEndOfStream() && frame.stream() == stream) {
        return new Response(first, body.toString(StandardCharsets.UTF_8), last);
      }
      frame = read();
    }
  }

  /// Returns whether the server closes the connection before the read timeout.
  public boolean isClosedByServer() throws IOException {
    try {
      while (in.read() >= 0) {
        // skip trailing frames, e.g. GOAWAY
      }
      return true;
    } catch (SocketException _) {
      return true; // reset counts as closed
    } catch (SocketTimeoutException _) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
