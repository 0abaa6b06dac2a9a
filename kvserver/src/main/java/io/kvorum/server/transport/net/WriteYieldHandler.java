package io.kvorum.server.transport.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/// Makes a connection yield its event loop whenever its outbound buffer drains (decision 13).
///
/// Netty refills the buffer from within a flush, and continues a long flush in a new task. As long
/// as the client keeps up, no flush would end, and their tasks would pile up ahead of all others.
final class WriteYieldHandler extends ChannelInboundHandlerAdapter {
  private boolean isResumePending;

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (!context.channel().isWritable()) {
      context.fireChannelWritabilityChanged();
    } else if (!isResumePending) {
      isResumePending = true;
      context.executor().execute(() -> resume(context));
    }
  }

  private void resume(ChannelHandlerContext context) {
    isResumePending = false;
    context.fireChannelWritabilityChanged();
  }
}
