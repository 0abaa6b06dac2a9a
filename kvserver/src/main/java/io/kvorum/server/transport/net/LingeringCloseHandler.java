package io.kvorum.server.transport.net;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.ScheduledFuture;

/// Half-closes the connection and drains its input, so that a TCP reset cannot discard unread
/// responses. The socket is fully closed when the client closes its end, or after a short timeout.
///
/// If the server closed the socket while the client was still sending anything, even a ping, the
/// kernel would reset the connection. The client's next write would fail, and it would lose any
/// responses that it had not yet read. This handler is first in the pipeline and is confined to the
/// connection's event loop.
public final class LingeringCloseHandler extends ChannelDuplexHandler {
  /// Long enough for a few intercontinental round trips.
  private static final long LINGER_MILLIS = 500;

  private boolean isClosing;

  /// Closes a connection immediately, without waiting for the client. `Channel#close` would start
  /// at the tail of the pipeline, where grpc-java first notifies the client and waits for its
  /// reply.
  public static void closeNow(Channel channel) {
    if (channel.eventLoop().inEventLoop()) {
      if (channel.isOpen()) {
        var unused = channel.pipeline().firstContext().close();
      }
    } else {
      channel.eventLoop().execute(() -> closeNow(channel));
    }
  }

  /// Begins to close a connection without waiting for grpc-java. Thread-safe.
  public static void linger(Channel channel) {
    LingeringCloseHandler handler = channel.pipeline().get(LingeringCloseHandler.class);
    if (!channel.eventLoop().inEventLoop()) {
      channel.eventLoop().execute(() -> linger(channel));
    } else if (handler != null && !handler.isClosing) {
      handler.close(channel.pipeline().context(handler), channel.newPromise());
    }
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (isClosing || !(context.channel() instanceof DuplexChannel channel) || !channel.isActive()) {
      var unused = context.close(promise);
      return;
    }
    isClosing = true;
    context
        .writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(future -> {
          var unused = channel.shutdownOutput();
        });
    channel.config().setAutoRead(true);
    ScheduledFuture<?> timeout =
        context.executor().schedule(() -> closeNow(channel), LINGER_MILLIS, MILLISECONDS);
    channel
        .closeFuture()
        .addListener(future -> {
          timeout.cancel(false);
          promise.trySuccess();
        });
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (isClosing) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
  }
}
