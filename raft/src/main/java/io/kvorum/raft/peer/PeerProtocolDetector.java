package io.kvorum.raft.peer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;

/// Detects the protocol of an inbound connection from its first four bytes and replaces itself with
/// the matching handlers.
///
/// ```
/// an HTTP method            HTTP/1
/// a valid handshake length  framed peer protocol
/// a TLS handshake           rejected with an HTTP/1 response, so that the client can tell
///                           that the port is plaintext
/// anything else             rejected: HTTP/2, garbage
/// ```
///
/// On a TLS connection, detection applies to the first bytes after the TLS handshake.
///
/// Confined to the connection's event loop.
final class PeerProtocolDetector extends ByteToMessageDecoder {
  private static final Pattern HTTP_METHOD = Pattern.compile("(?i)GET |PUT |[A-Z]{4}");
  private static final int TLS_HANDSHAKE = 0x1603; // the first two bytes
  private static final byte[] NO_TLS_RESPONSE =
      "HTTP/1.0 400 Bad Request\r\n\r\nClient sent a TLS handshake to a port without TLS.\n"
          .getBytes(StandardCharsets.US_ASCII);

  private final Handlers frames;
  private final Handlers http;
  private final PendingConnection pendingConnection;

  /// Adds the handlers of one protocol.
  @FunctionalInterface
  interface Handlers {
    void addTo(ChannelPipeline pipeline, PendingConnection pendingConnection);
  }

  PeerProtocolDetector(Handlers frames, Handlers http, PendingConnection pendingConnection) {
    this.frames = frames;
    this.http = http;
    this.pendingConnection = pendingConnection;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (pendingConnection.isRejected()) {
      in.skipBytes(in.readableBytes());
      return;
    }
    if (in.readableBytes() < Integer.BYTES) {
      return;
    }
    int prefix = in.getInt(in.readerIndex());
    String text = in.toString(in.readerIndex(), Integer.BYTES, StandardCharsets.US_ASCII);
    if (HTTP_METHOD.matcher(text).matches()) {
      http.addTo(context.pipeline(), pendingConnection);
      context.pipeline().remove(this); // forwards the buffered bytes
    } else if (prefix > 0 && prefix <= FrameDecoder.MAX_HANDSHAKE_BYTES) {
      frames.addTo(context.pipeline(), pendingConnection);
      context.pipeline().remove(this);
    } else if (prefix >>> Short.SIZE == TLS_HANDSHAKE) {
      in.skipBytes(in.readableBytes());
      var unused = context.writeAndFlush(Unpooled.wrappedBuffer(NO_TLS_RESPONSE));
      pendingConnection.reject("received a TLS handshake on a plaintext port");
    } else {
      String reason = text.equals("PRI ") ? "HTTP/2 is not supported" : "unrecognized protocol";
      in.skipBytes(in.readableBytes());
      pendingConnection.reject(reason);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    pendingConnection.reject(PeerSockets.describe(cause));
  }
}
