package io.kvorum.server.transport.net;

import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.ConnectionAccount.ClientId;
import io.kvorum.server.admission.FairQueue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Shares an event loop's time fairly among its connections (decision 13).
///
/// Each connection gets one socket read per loop iteration, sized to take about a millisecond to
/// process. A connection that overruns its quantum, for example with requests that are expensive to
/// decode, is suspended. Suspended connections resume in fair order, one per iteration, so together
/// they delay the others by at most one read.
///
/// Input that has been read is not always processed at once: it may have to be decompressed first,
/// or wait until the client accepts responses again. Such work is [deferred][#defer] to the same
/// queue, or it would escape the accounting.
///
/// Confined to the event loop.
public final class ReadScheduler {
  private static final AttributeKey<Reader> READER = AttributeKey.valueOf("reader");
  private static final long QUANTUM_NANOS = 1_000_000;

  private static final int MIN_READ_BYTES = 2 << 10;
  private static final int MAX_READ_BYTES = 128 << 10;

  private final EventLoop loop;
  private final LongSupplier nanoClock;
  private final FairQueue<Turn> turns = new FairQueue<>();
  private boolean isScheduled;

  /// Something that a connection waits to do.
  private interface Turn {
    /// Does it, and returns the time to charge for it.
    long takeNanos();
  }

  ReadScheduler(EventLoop loop, LongSupplier nanoClock) {
    this.loop = loop;
    this.nanoClock = nanoClock;
  }

  /// Starts scheduling a connection's reads. Must be called before its first read.
  void register(Channel channel, ConnectionAccount account) {
    Reader reader = new Reader(channel, account);
    channel.config().setRecvByteBufAllocator(() -> new CappedRecvHandle(reader));
    channel.pipeline().addFirst(reader);
    channel.attr(READER).set(reader);
  }

  /// Returns how many of a connection's reads have left its socket empty. While this does not
  /// change, the event loop is behind the client. Must be called on the channel's event loop.
  public static long drainCount(Channel channel) {
    return channel.attr(READER).get().drainCount;
  }

  /// Runs a task of a call in its connection's next turn, unless the connection has been closed.
  /// Must be called on the channel's event loop.
  public static void defer(Channel channel, CallAccount call, Runnable task) {
    Reader reader = channel.pipeline().get(Reader.class);
    if (reader != null) {
      reader.defer(call, task);
    }
  }

  private void enqueue(ClientId client, Turn turn) {
    turns.add(client, turn);
    scheduleTurns();
  }

  /// Unlike a regular task, a scheduled task runs only after the loop has polled for I/O.
  private void scheduleTurns() {
    if (!isScheduled && !turns.isEmpty()) {
      isScheduled = true;
      var unused = loop.schedule(this::takeTurns, 1, TimeUnit.NANOSECONDS);
    }
  }

  /// A suspended connection is charged for its last read, which always ends the round.
  private void takeTurns() {
    try {
      for (long spentNanos = 0; spentNanos < QUANTUM_NANOS && !turns.isEmpty(); ) {
        FairQueue<Turn>.Entry next = turns.take();
        long nanos = 0;
        try {
          nanos = next.item().takeNanos();
        } finally {
          turns.complete(next, nanos);
        }
        spentNanos += nanos;
      }
    } finally {
      isScheduled = false;
      scheduleTurns();
    }
  }

  /// The first handler in the pipeline. Measures how long downstream handlers take to process each
  /// read.
  private final class Reader extends ChannelDuplexHandler {
    private final Channel channel;
    private final ConnectionAccount account;
    private int maxReadBytes = MIN_READ_BYTES;
    private int readBytes; // in the current loop iteration
    private long processingNanos; // time spent processing those bytes
    private long drainCount;
    private boolean isSuspended;
    private boolean wasAutoRead;
    private boolean isReadPending;

    Reader(Channel channel, ConnectionAccount account) {
      this.channel = channel;
      this.account = account;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      // A second read in one iteration means that Netty is draining the socket of a disconnected
      // client. A first read may have been requested before the connection was suspended.
      if ((isSuspended && readBytes > 0) || account.isClosed()) {
        ReferenceCountUtil.release(message);
        LingeringCloseHandler.closeNow(channel);
        return;
      }
      ByteBuf bytes = (ByteBuf) message;
      readBytes += bytes.readableBytes();
      drainCount += bytes.isWritable() ? 1 : 0;
      long startNanos = nanoClock.getAsLong();
      context.fireChannelRead(message);
      processingNanos += nanoClock.getAsLong() - startNanos;
      if (processingNanos > 2 * QUANTUM_NANOS && !isSuspended) {
        isSuspended = true;
        wasAutoRead = channel.config().isAutoRead();
        channel.config().setAutoRead(false);
        enqueue(account.client(), this::resume);
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      if (processingNanos > QUANTUM_NANOS || readBytes >= maxReadBytes) {
        long targetBytes = readBytes * QUANTUM_NANOS / Math.max(processingNanos, QUANTUM_NANOS / 2);
        // One slow read may only mean that the thread was preempted.
        int minBytes = Math.max(MIN_READ_BYTES, maxReadBytes / 2);
        maxReadBytes = Math.clamp(targetBytes, minBytes, MAX_READ_BYTES);
      }
      readBytes = 0;
      if (!isSuspended) {
        processingNanos = 0;
      }
      context.fireChannelReadComplete();
    }

    @Override
    public void read(ChannelHandlerContext context) {
      if (isSuspended) {
        isReadPending = true;
      } else {
        context.read();
      }
    }

    void defer(CallAccount call, Runnable task) {
      call.retain(); // the task can hold a request
      enqueue(
          call.client(),
          () -> {
            long startNanos = nanoClock.getAsLong();
            try {
              task.run();
            } finally {
              call.release();
            }
            return nanoClock.getAsLong() - startNanos;
          });
    }

    /// Returns the time that the last read took.
    private long resume() {
      long overrunNanos = processingNanos;
      isSuspended = false;
      processingNanos = 0;
      if (wasAutoRead) {
        channel.config().setAutoRead(true);
      } else if (isReadPending) {
        channel.read();
      }
      isReadPending = false;
      return overrunNanos;
    }
  }

  /// Netty's adaptive buffer sizing, capped per connection and limited to one read per iteration.
  private static final class CappedRecvHandle extends RecvByteBufAllocator.DelegatingHandle
      implements RecvByteBufAllocator.ExtendedHandle {
    private static final RecvByteBufAllocator ADAPTIVE =
        new AdaptiveRecvByteBufAllocator(512, 2048, MAX_READ_BYTES);

    private final Reader reader;

    CappedRecvHandle(Reader reader) {
      super(ADAPTIVE.newHandle());
      this.reader = reader;
    }

    @Override
    public ByteBuf allocate(ByteBufAllocator allocator) {
      return allocator.ioBuffer(Math.min(guess(), reader.maxReadBytes));
    }

    @Override
    public boolean continueReading() {
      return false;
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
      return false;
    }
  }
}
