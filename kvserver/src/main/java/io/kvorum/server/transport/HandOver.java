package io.kvorum.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.Future;
import java.util.List;

/// Moves an encrypted connection from the event loop that has made its handshake to one that serves
/// clients (decision 37). The first decrypted bytes start the move. On the new loop, this handler
/// leaves the pipeline, and the next one gets these bytes.
///
/// Owned by the loop with which the connection is registered. The old loop only finishes its
/// current turn before the move, which limits how many bytes wait here.
final class HandOver extends ByteToMessageDecoder {
  private final EventLoopGroup serving;
  private boolean isMoving;

  HandOver(EventLoopGroup serving) {
    this.serving = serving;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (!isMoving) {
      isMoving = true;
      var _ = context.deregister().addListener(_ -> register(context.channel()));
    }
  }

  private void register(Channel channel) {
    if (!channel.isOpen()) {
      return;
    }
    // The listener comes first, because this thread may stand still while the new loop reads.
    var _ = serving.register(channel.newPromise().addListener(done -> arrive(channel, done)));
  }

  private void arrive(Channel channel, Future<?> registration) {
    if (registration.isSuccess()) {
      channel.pipeline().remove(this);
    } else {
      // It was closed between the loops. Netty only removes the handlers, and so frees the native
      // memory of TLS, after this event.
      channel.pipeline().fireChannelUnregistered();
    }
  }
}
