package io.kvorum.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;

/// Begins a connection on a port with TLS. A TLS handshake replaces it by the handler that makes
/// the handshake. A client that speaks plain text gets an answer, and the connection is closed.
/// Owned by the connection's event loop.
///
/// ```
/// 0x16      a TLS handshake
/// a letter  HTTP in plain text: status 400 with an explanation
/// others    an alert, which tells programs that this port speaks TLS
/// ```
///
/// The answer to HTTP/2 is one of HTTP/1, too. gRPC clients recognize it, use other members, and
/// wait longer before each new attempt. An answer in HTTP/2 would count as a successful connection.
final class HandshakeOrPlainText extends ByteToMessageDecoder {
  private static final int HANDSHAKE = 0x16;

  /// A fatal alert of TLS: unexpected message.
  private static final byte[] ALERT = {0x15, 3, 3, 0, 2, 2, 10};

  /// Go's HTTP/2 library recognizes the first nine bytes, and says so in its error message.
  private static final byte[] EXPLANATION =
      """
      HTTP/1.1 400 Bad Request\r
      connection: close\r
      \r
      Client sent an HTTP request to an HTTPS server.
      """
          .getBytes(StandardCharsets.US_ASCII);

  private final Tls tls;
  private final Executor handshakes;
  private boolean isRejected;

  HandshakeOrPlainText(Tls tls, Executor handshakes) {
    this.tls = tls;
    this.handshakes = handshakes;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    int first = in.getUnsignedByte(in.readerIndex());
    if (isRejected) {
      in.skipBytes(in.readableBytes());
    } else if (first == HANDSHAKE) {
      // The new handler gets the bytes that have been read.
      context.pipeline().replace(this, null, tls.handshake(context.channel(), handshakes));
    } else {
      isRejected = true;
      tls.rejected(context.channel(), "the client speaks plain text, but this port requires TLS");
      byte[] answer = first >= 'A' && first <= 'Z' ? EXPLANATION : ALERT;
      context
          .writeAndFlush(Unpooled.wrappedBuffer(answer))
          .addListener(ChannelFutureListener.CLOSE);
    }
  }
}
