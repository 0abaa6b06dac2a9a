package io.kvorum.server.net;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.ScheduledFuture;

/// Closes a connection in a way that lets the client read its last answers. The server ends its
/// output and drops what still comes in. It closes the socket when the client has closed its side,
/// or after a short time.
///
/// If the server closed the socket while the client still sends, even a ping, the kernel would
/// reset the connection. The client's next write would then fail, and it would lose every answer
/// that it has not read yet. This handler is the first in the pipeline. The connection's event loop
/// owns it.
final class Farewell extends ChannelDuplexHandler {
  /// Long enough for some round trips between continents.
  private static final long LINGER_MILLIS = 500;

  private boolean isLeaving;

  /// Closes a connection at once, without waiting for the client. `Channel#close` would start at
  /// the other end of the pipeline, where grpc-java first tells the client and waits for an answer.
  static void cut(Channel channel) {
    if (channel.eventLoop().inEventLoop()) {
      if (channel.isOpen()) {
        var unused = channel.pipeline().firstContext().close();
      }
    } else {
      channel.eventLoop().execute(() -> cut(channel));
    }
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (isLeaving || !(context.channel() instanceof DuplexChannel channel) || !channel.isActive()) {
      var unused = context.close(promise);
      return;
    }
    isLeaving = true;
    context
        .writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(
            future -> {
              var unused = channel.shutdownOutput();
            });
    channel.config().setAutoRead(true);
    ScheduledFuture<?> limit =
        context.executor().schedule(() -> cut(channel), LINGER_MILLIS, MILLISECONDS);
    channel
        .closeFuture()
        .addListener(
            future -> {
              limit.cancel(false);
              promise.trySuccess();
            });
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (isLeaving) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
  }
}
