package io.kvorum.raft.peer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Detects the protocol of an inbound connection from its first four bytes and replaces itself with
/// the matching handlers.
///
/// ```
/// "GET "                    HTTP/1
/// a valid handshake length  framed peer protocol
/// a TLS handshake           rejected with an HTTP/1 response, so that the client can tell
///                           that the port is plaintext
/// anything else             rejected: other HTTP methods, garbage
/// ```
///
/// On a TLS connection, detection applies to the first bytes after the TLS handshake.
///
/// Confined to the connection's event loop.
final class FramesOrHttp extends ByteToMessageDecoder {
  private static final int GET = 0x47455420;
  private static final int TLS_HANDSHAKE = 0x1603; // the first two bytes
  private static final byte[] NO_TLS =
      "HTTP/1.0 400 Bad Request\r\n\r\nClient sent a TLS handshake to a port without TLS.\n"
          .getBytes(StandardCharsets.US_ASCII);

  private final PeerServer server;
  private final HalfOpen halfOpen;

  FramesOrHttp(PeerServer server, HalfOpen halfOpen) {
    this.server = server;
    this.halfOpen = halfOpen;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (halfOpen.isRefused()) {
      in.skipBytes(in.readableBytes());
      return;
    }
    if (in.readableBytes() < Integer.BYTES) {
      return;
    }
    int first = in.getInt(in.readerIndex());
    if (first == GET) {
      server.speakHttp(context.pipeline(), halfOpen);
      context.pipeline().remove(this); // forwards the buffered bytes
    } else if (first > 0 && first <= FrameDecoder.HANDSHAKE_BYTES) {
      server.speakFrames(context.pipeline(), halfOpen);
      context.pipeline().remove(this);
    } else if (first >>> Short.SIZE == TLS_HANDSHAKE) {
      in.skipBytes(in.readableBytes());
      var unused = context.writeAndFlush(Unpooled.wrappedBuffer(NO_TLS));
      halfOpen.refuse("a TLS handshake, but this port speaks plain text");
    } else {
      String seen = guess(in.toString(in.readerIndex(), Integer.BYTES, StandardCharsets.US_ASCII));
      in.skipBytes(in.readableBytes());
      halfOpen.refuse(seen);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    halfOpen.refuse(String.valueOf(PeerSockets.reasonOf(cause).getMessage()));
  }

  private static String guess(String first) {
    return switch (first) {
      case "POST", "PUT ", "HEAD", "DELE", "OPTI", "PATC", "CONN", "TRAC" ->
          "an HTTP request other than GET";
      case "PRI " -> "HTTP/2 is not supported";
      default -> "neither a handshake nor an HTTP request";
    };
  }
}
