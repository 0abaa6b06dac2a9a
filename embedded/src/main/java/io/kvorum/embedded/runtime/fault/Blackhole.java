package io.kvorum.embedded.runtime.fault;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;

/// Silently discards a connection's traffic in both directions.
///
/// The connection stays open, so both sides notice only through timeouts, as in a real partition.
/// This also keeps them from redialing and backing off, so they reconnect quickly afterward.
///
/// Confined to the connection's event loop.
final class Blackhole extends ChannelDuplexHandler {
  private Blackhole() {}

  static void install(Channel channel) {
    if (channel.pipeline().get(Blackhole.class) == null) {
      channel.pipeline().addFirst(new Blackhole());
    }
  }

  /// Closes the connection if it has a black hole. Its stream has gaps, so it cannot resume.
  static void closeIfInstalled(Channel channel) {
    ChannelHandlerContext context = channel.pipeline().context(Blackhole.class);
    if (context != null) {
      var unused = context.close();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ReferenceCountUtil.release(message);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    ReferenceCountUtil.release(message);
    promise.trySuccess();
  }
}
