package io.kvorum.server.transport.grpc;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.LongSupplier;

/// Refills the send buffer of an HTTP/2 connection when it has drained, but yields the event loop
/// once the connection has been sending for a quantum (decision 13). Confined to that event loop.
///
/// This replaces the way in which Netty's HTTP/2 handler reacts to a change of writability, which
/// has two costs that a client controls:
///
/// * It refills the buffer from within a flush, and continues a long flush in a new task. As long
///   as the client keeps up, no flush would end, and their tasks would pile up ahead of all others.
/// * Before each refill, it searches all streams for one with data to send. A flush does not need
///   that search, because the flow controller has a queue of those streams.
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
    if (nanoClock.getAsLong() - startNanos < QUANTUM_NANOS) {
      refill(context);
    }
  }

  private void resume(ChannelHandlerContext context) {
    isResumePending = false;
    refill(context);
  }

  private static void refill(ChannelHandlerContext context) {
    if (context.channel().isWritable()) {
      context.pipeline().flush(); // via the HTTP/2 handler, which applies flow control
    }
  }
}
