package io.kvorum.server.transport.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;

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
final class RequireTlsHandler extends ByteToMessageDecoder {
  private static final int HANDSHAKE_RECORD_TYPE = 0x16;

  /// A fatal `unexpected_message` TLS alert.
  private static final byte[] ALERT = {0x15, 3, 3, 0, 2, 2, 10};

  /// Go's HTTP/2 library recognizes the first nine bytes and mentions HTTP/1.1 in its error
  /// message.
  private static final byte[] HTTP_BAD_REQUEST =
      """
      HTTP/1.1 400 Bad Request\r
      connection: close\r
      \r
      Client sent an HTTP request to an HTTPS server.
      """
          .getBytes(StandardCharsets.US_ASCII);

  private final Tls tls;
  private final Function<Channel, SslHandler> sslHandler;
  private boolean isRejected;

  RequireTlsHandler(Tls tls, Function<Channel, SslHandler> sslHandler) {
    this.tls = tls;
    this.sslHandler = sslHandler;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    int first = in.getUnsignedByte(in.readerIndex());
    if (isRejected) {
      in.skipBytes(in.readableBytes());
    } else if (first == HANDSHAKE_RECORD_TYPE) {
      // Buffered bytes are forwarded to the new handler.
      context.pipeline().replace(this, null, sslHandler.apply(context.channel()));
    } else {
      isRejected = true;
      tls.recordRejection(context.channel(), "received plaintext data, but this port requires TLS");
      byte[] response = first >= 'A' && first <= 'Z' ? HTTP_BAD_REQUEST : ALERT;
      context
          .writeAndFlush(Unpooled.wrappedBuffer(response))
          .addListener(ChannelFutureListener.CLOSE);
    }
  }
}
