package io.kvorum.server.transport.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayDeque;
import java.util.Queue;

/// Writes the pieces of one connection's responses as DATA frames, between the headers and the
/// trailers that grpc-java writes.
///
/// grpc-java queues its frames, and any thread can be the one to schedule that queue. So no number
/// of tasks on the event loop is sure to come after a call's headers. But the queue is written in
/// order through the pipeline, where this handler comes last. It holds data back until Netty has
/// seen the stream's headers, and writes it before it passes on the next frame, which can be the
/// trailers. A small response thus takes a single flush.
///
/// Confined to the connection's event loop.
final class DataWriter extends ChannelOutboundHandlerAdapter {
  private final Http2ConnectionEncoder encoder;

  /// The headers of these streams have been queued before their data was added, so the first is
  /// never held back beyond the trailers of another.
  private final Queue<Data> heldBack = new ArrayDeque<>();

  private boolean isFlushScheduled;

  /// @param context that of grpc-java's handler
  private record Data(
      ChannelHandlerContext context, Http2Stream stream, ByteBuf bytes, ChannelPromise promise) {
    boolean isClosed() {
      return stream.state() == Http2Stream.State.CLOSED || stream.isResetSent();
    }
  }

  DataWriter(Http2ConnectionEncoder encoder) {
    this.encoder = encoder;
  }

  /// Writes the next bytes of a call that has passed its headers to grpc-java, and flushes soon.
  void writeData(
      ChannelHandlerContext context, Http2Stream stream, ByteBuf bytes, ChannelPromise promise) {
    heldBack.add(new Data(context, stream, bytes, promise));
    writeHeldBack();
    if (heldBack.isEmpty() && !isFlushScheduled) {
      isFlushScheduled = true;
      context
          .executor()
          .execute(() -> {
            isFlushScheduled = false;
            context.channel().flush(); // via the HTTP/2 handler, which applies flow control
          });
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
    var unused = context.write(frame, promise);
    writeHeldBack();
  }

  /// Discards what grpc-java will no longer write headers for.
  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    while (!heldBack.isEmpty()) {
      discard(heldBack.remove());
    }
  }

  private void writeHeldBack() {
    while (!heldBack.isEmpty()
        && (heldBack.element().stream().isHeadersSent() || heldBack.element().isClosed())) {
      Data data = heldBack.remove();
      if (data.isClosed()) {
        discard(data);
      } else {
        var unused =
            encoder.writeData(
                data.context(), data.stream().id(), data.bytes(), 0, false, data.promise());
      }
    }
  }

  private static void discard(Data data) {
    data.bytes().release();
    data.promise().cancel(false);
  }
}
