package io.kvorum.server.transport;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Writes to the HTTP/2 stream of a gRPC call.
///
/// Runs on the event loop of the connection.
final class Http2MessageBody implements MessageBody {
  private final ChannelHandlerContext context;
  private final Http2ConnectionEncoder encoder;
  private final int streamId;

  Http2MessageBody(ChannelHandlerContext context, Http2ConnectionEncoder encoder, int streamId) {
    this.context = context;
    this.encoder = encoder;
    this.streamId = streamId;
  }

  @Override
  public void write(byte[] bytes, Runnable taken, Runnable gone) {
    // gRPC sends its own bytes in a task that may not be queued yet. This write must follow them.
    context
        .executor()
        .execute(() -> context.executor().execute(() -> writeNow(bytes, taken, gone)));
  }

  private void writeNow(byte[] bytes, Runnable taken, Runnable gone) {
    ChannelFuture written =
        encoder.writeData(
            context, streamId, Unpooled.wrappedBuffer(bytes), 0, false, context.newPromise());
    ChannelFuture _ =
        written.addListener(
            result -> {
              if (result.isSuccess()) {
                taken.run();
              } else {
                reset();
                gone.run();
              }
            });
    context.channel().flush(); // through the HTTP/2 handler, which sends what flow control allows
  }

  @Override
  public void reset() {
    Http2Stream stream = encoder.connection().stream(streamId);
    if (stream != null) {
      ChannelFuture _ =
          encoder.writeRstStream(
              context, streamId, Http2Error.INTERNAL_ERROR.code(), context.newPromise());
      stream.close(); // Netty would keep its data until the client has made room for the reset
      context.channel().flush();
    }
  }

  @Override
  public Future<?> after(Duration delay, Runnable action) {
    return context.executor().schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
  }
}
