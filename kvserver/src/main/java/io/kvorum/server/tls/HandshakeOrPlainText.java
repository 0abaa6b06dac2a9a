package io.kvorum.server.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;

/// Sniffs the first byte of a connection to a TLS port. If it starts a TLS handshake, this handler
/// replaces itself with the `SslHandler`. A plaintext client gets an error and is disconnected.
/// Confined to the connection's event loop.
///
/// ```
/// 0x16      TLS handshake
/// a letter  plaintext HTTP: status 400 with an explanation
/// other     a TLS alert, which tells the client that the port uses TLS
/// ```
///
/// HTTP/2 clients also get an HTTP/1 response. gRPC clients treat it as a connection failure, so
/// they fail over and back off, whereas an HTTP/2 response would count as a successful connection.
final class HandshakeOrPlainText extends ByteToMessageDecoder {
  private static final int HANDSHAKE = 0x16;

  /// A fatal `unexpected_message` TLS alert.
  private static final byte[] ALERT = {0x15, 3, 3, 0, 2, 2, 10};

  /// Go's HTTP/2 library recognizes the first nine bytes and mentions HTTP/1.1 in its error
  /// message.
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
      // Buffered bytes are forwarded to the new handler.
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
