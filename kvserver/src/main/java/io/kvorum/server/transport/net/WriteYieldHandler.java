package io.kvorum.server.transport.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.LongSupplier;

/// Makes a connection yield its event loop once it has been sending for a quantum (decision 13).
///
/// Netty refills the buffer from within a flush, and continues a long flush in a new task. As long
/// as the client keeps up, no flush would end, and their tasks would pile up ahead of all others.
final class WriteYieldHandler extends ChannelInboundHandlerAdapter {
  static final long QUANTUM_NANOS = 2_000_000;

  private final LongSupplier nanoClock;
  private long startNanos;
  private boolean isResumePending;

  WriteYieldHandler(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (!isResumePending) {
      isResumePending = true;
      startNanos = nanoClock.getAsLong();
      context.executor().execute(() -> resume(context));
    }
    if (!context.channel().isWritable() || nanoClock.getAsLong() - startNanos < QUANTUM_NANOS) {
      context.fireChannelWritabilityChanged();
    }
  }

  private void resume(ChannelHandlerContext context) {
    isResumePending = false;
    context.fireChannelWritabilityChanged();
  }
}
