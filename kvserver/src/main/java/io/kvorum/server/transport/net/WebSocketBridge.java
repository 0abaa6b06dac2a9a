package io.kvorum.server.transport.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.util.ReferenceCountUtil;

/// Tunnels an [HttpExchange] over a WebSocket. Inbound messages form the request body, which stays
/// open as long as the connection. Each line of the response is sent as a message, and completing
/// the response closes the connection.
///
/// ```
/// network ◀─frames─▶ Netty's WebSocket codec ◀─▶ this handler ◀─HTTP content─▶ Http1Connection
/// ```
///
/// Confined to the connection's event loop.
final class WebSocketBridge extends ChannelDuplexHandler {
  private static final String VERSION = "13"; // RFC 6455, the only version in use

  private boolean isMidLine;

  private WebSocketBridge() {}

  /// Performs the WebSocket upgrade. Returns false if the upgrade request is invalid.
  ///
  /// @param protocol the subprotocol to select if the client offers it
  static boolean upgrade(
      ChannelPipeline pipeline, HttpRequest request, String protocol, int maxFrameBytes) {
    ChannelHandlerContext http1 = pipeline.context(HttpServerCodec.class);
    if (http1 == null
        || !VERSION.equals(request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))) {
      return false;
    }
    WebSocketBridge bridge = new WebSocketBridge();
    pipeline.addAfter(http1.name(), null, bridge);
    try {
      var unused =
          new WebSocketServerHandshaker13("", protocol, false, maxFrameBytes)
              .handshake(
                  pipeline.context(bridge),
                  new DefaultFullHttpRequest(
                      request.protocolVersion(),
                      request.method(),
                      request.uri(),
                      Unpooled.EMPTY_BUFFER,
                      request.headers(),
                      EmptyHttpHeaders.INSTANCE));
    } catch (WebSocketHandshakeException e) {
      pipeline.remove(bridge);
      return false;
    }
    return true;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    switch (message) {
      // Pongs are dropped while the channel is unwritable.
      case PingWebSocketFrame ping when context.channel().isWritable() -> {
        var unused = context.writeAndFlush(new PongWebSocketFrame(ping.content()));
      }
      case PingWebSocketFrame ping -> ping.release();
      case PongWebSocketFrame pong -> pong.release();
      case CloseWebSocketFrame close -> {
        context.writeAndFlush(close).addListener(ChannelFutureListener.CLOSE);
      }
      case WebSocketFrame data -> context.fireChannelRead(new DefaultHttpContent(data.content()));
      default -> ReferenceCountUtil.release(message); // the end of the HTTP request
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof HttpObject httpObject) {
      writeFrames(context, httpObject, promise);
    } else {
      var unused = context.write(message, promise);
    }
  }

  /// Writes part of the response. The status line and headers have no WebSocket equivalent, so only
  /// the body is written.
  private void writeFrames(
      ChannelHandlerContext context, HttpObject httpObject, ChannelPromise promise) {
    ByteBuf text =
        httpObject instanceof HttpContent content ? content.content() : Unpooled.EMPTY_BUFFER;
    boolean isLast = httpObject instanceof LastHttpContent;
    boolean endsWithNewline = text.isReadable() && text.getByte(text.writerIndex() - 1) == '\n';
    ByteBuf payload = endsWithNewline ? text.readSlice(text.readableBytes() - 1) : text;
    boolean endsLine = isLast || endsWithNewline;
    if (payload.isReadable() || (endsLine && isMidLine)) {
      var unused = context.write(frame(payload, endsLine), promise);
    } else {
      ReferenceCountUtil.release(httpObject);
      promise.setSuccess();
    }
    if (isLast) {
      context
          .write(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE))
          .addListener(ChannelFutureListener.CLOSE);
    }
  }

  private WebSocketFrame frame(ByteBuf text, boolean endsLine) {
    WebSocketFrame frame =
        isMidLine
            ? new ContinuationWebSocketFrame(endsLine, 0, text)
            : new TextWebSocketFrame(endsLine, 0, text);
    isMidLine = !endsLine;
    return frame;
  }

  /// Ignores protocol violations, for which Netty's codec already sends a close frame with the
  /// reason.
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof CorruptedFrameException)) {
      context.fireExceptionCaught(cause);
    }
  }
}
