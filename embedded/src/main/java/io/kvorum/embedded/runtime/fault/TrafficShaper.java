package io.kvorum.embedded.runtime.fault;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Blocks or delays a client connection's traffic, preserving its order. It is first in the
/// pipeline, so it works the same way for every protocol, with or without TLS.
///
/// Backpressure bounds the data that it holds. A blocked connection stops reading, which leaves the
/// client's requests in the kernel. A connection with more than [#MAX_HELD_BYTES] of responses is
/// unwritable, so the server treats its client as a slow consumer.
///
/// Confined to the connection's event loop.
final class TrafficShaper extends ChannelDuplexHandler {
  /// Like a TCP window, this limits the throughput of a delayed connection.
  static final int MAX_HELD_BYTES = 1 << 20;

  /// This handler's bit among the channel's user-defined writability flags.
  private static final int WRITABILITY_INDEX = 1;

  /// The combined effect of a member's faults.
  record Conditions(boolean isBlocked, Duration delay) {
    static final Conditions NORMAL = new Conditions(false, Duration.ZERO);
  }

  private record HeldWrite(Object message, ChannelPromise promise, int bytes, long sinceNanos) {}

  private final Channel channel;
  private final Queue<Object> heldReads = new ArrayDeque<>();
  private final Queue<HeldWrite> heldWrites = new ArrayDeque<>();
  private Conditions conditions = Conditions.NORMAL;
  private long heldBytes;
  private boolean wasAutoRead;
  private boolean isReadPending;
  private @Nullable Future<?> timer; // null unless a write is waiting for its delay

  TrafficShaper(Channel channel) {
    this.channel = channel;
  }

  /// Switches to new conditions, and releases the traffic that they no longer hold back.
  void update(Conditions newConditions) {
    ChannelHandlerContext context = channel.pipeline().context(this);
    conditions = newConditions;
    releaseWrites(context);
    if (!conditions.isBlocked()) {
      releaseReads(context);
    }
  }

  @Override
  public void read(ChannelHandlerContext context) {
    if (conditions.isBlocked()) {
      isReadPending = true;
    } else {
      context.read();
    }
  }

  /// Auto-read is disabled here rather than in [#update], because other handlers can enable it at
  /// any time.
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (conditions.isBlocked()) {
      heldReads.add(message);
      wasAutoRead |= channel.config().isAutoRead();
      channel.config().setAutoRead(false);
    } else {
      context.fireChannelRead(message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (!conditions.isBlocked()) {
      context.fireChannelReadComplete();
    }
  }

  private void releaseReads(ChannelHandlerContext context) {
    if (wasAutoRead) {
      channel.config().setAutoRead(true);
    }
    if (isReadPending) {
      context.read();
    }
    wasAutoRead = false;
    isReadPending = false;
    while (!heldReads.isEmpty() && channel.isOpen()) {
      context.fireChannelRead(heldReads.remove());
      context.fireChannelReadComplete();
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (heldWrites.isEmpty() && conditions.equals(Conditions.NORMAL)) {
      var unused = context.write(message, promise);
      return;
    }
    int bytes = channel.config().getMessageSizeEstimator().newHandle().size(message);
    heldWrites.add(new HeldWrite(message, promise, bytes, nowNanos()));
    heldBytes += bytes;
    if (timer == null) {
      scheduleRelease(context);
    }
    updateWritability();
  }

  /// Sends the writes that are due. Completing a write can trigger further writes, which are queued
  /// behind the remaining ones.
  private void releaseWrites(ChannelHandlerContext context) {
    while (!conditions.isBlocked() && !heldWrites.isEmpty() && remainingNanos() <= 0) {
      HeldWrite write = heldWrites.remove();
      heldBytes -= write.bytes();
      var unused = context.write(write.message(), write.promise());
    }
    context.flush();
    scheduleRelease(context);
    updateWritability();
  }

  private void scheduleRelease(ChannelHandlerContext context) {
    cancelTimer();
    if (!conditions.isBlocked() && !heldWrites.isEmpty()) {
      timer =
          context.executor().schedule(() -> releaseWrites(context), remainingNanos(), NANOSECONDS);
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  /// Returns the time until the oldest write is due.
  private long remainingNanos() {
    long heldNanos = nowNanos() - heldWrites.element().sinceNanos();
    return NANOSECONDS.convert(conditions.delay()) - heldNanos;
  }

  private long nowNanos() {
    return channel.eventLoop().ticker().nanoTime();
  }

  private void updateWritability() {
    ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
    if (buffer != null) { // null once the channel has closed
      buffer.setUserDefinedWritability(WRITABILITY_INDEX, heldBytes <= MAX_HELD_BYTES);
    }
  }

  /// Discards the held traffic once the connection has closed.
  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    cancelTimer();
    while (!heldReads.isEmpty()) {
      ReferenceCountUtil.release(heldReads.remove());
    }
    while (!heldWrites.isEmpty()) {
      HeldWrite write = heldWrites.remove();
      ReferenceCountUtil.release(write.message());
      write.promise().tryFailure(new ClosedChannelException());
    }
  }
}
