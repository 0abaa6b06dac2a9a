package io.kvorum.server.transport.net;

import io.grpc.Status;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The HTTP/2 stream of a gRPC call, below the grpc-java layer.
///
/// Tracks the length prefixes of inbound messages. A message that spans several frames is charged
/// in full as soon as its length is known, and must arrive within a deadline. A client that sends
/// too many such messages concurrently is therefore rejected before they are buffered.
///
/// Confined to the connection's event loop.
final class GrpcStream implements CallStream {
  private static final int PREFIX_BYTES = 5;

  /// grpc-java's heap overhead per buffered DATA frame, regardless of its size.
  private static final int FRAME_OVERHEAD_BYTES = 128;

  /// Messages that need at most this much memory, such as keep-alives, are never rejected.
  private static final int SMALL_MESSAGE_BYTES = 2 << 10;

  private final ChannelHandlerContext context;
  private final Http2ConnectionEncoder encoder;
  private final Http2Stream stream;
  private final CallAccount account;
  private final ClientSendQueue sendQueue;
  private final long bytesBeforeHeaders;
  private final InboundState inboundState = new InboundState();
  private Consumer<Rejection> rejectionListener = rejection -> {};
  private @Nullable Rejection rejection; // null unless the input was rejected
  private Runnable tickAction = () -> {};
  private boolean hasData;
  private long queuedNanos;

  /// The parse position in the current message, and the amount charged for it.
  private static final class InboundState {
    int prefixBytes;
    long length;
    long remainingBytes;
    long frames;
    int ticks;
    long queuedFrames; // frames of complete messages not yet requested by the handler
    long chargedBytes;
    long reservedBytes; // the part of the charge that is not allocated yet
    long lastFrameNanos = System.nanoTime();
  }

  GrpcStream(
      ChannelHandlerContext context,
      Http2ConnectionEncoder encoder,
      Http2Stream stream,
      CallAccount account,
      ClientSendQueue sendQueue) {
    this.context = context;
    this.encoder = encoder;
    this.stream = stream;
    this.account = account;
    this.sendQueue = sendQueue;
    this.bytesBeforeHeaders = sendQueue.receivedBytes();
  }

  @Override
  public CallAccount account() {
    return account;
  }

  @Override
  public long queuedNanos() {
    return queuedNanos;
  }

  @Override
  public void onRejected(Consumer<Rejection> listener) {
    rejectionListener = listener;
    if (rejection != null) {
      listener.accept(rejection);
    }
  }

  /// Accounts for a DATA frame. Returns false if the call's input has been rejected and the frame
  /// must be discarded.
  ///
  /// @param maxMessageBytes the size above which grpc-java rejects a message itself
  boolean accept(ByteBuf data, int maxMessageBytes) {
    if (rejection != null) {
      return false;
    }
    long nowNanos = System.nanoTime();
    if (!hasData) {
      hasData = true;
      queuedNanos = sendQueue.onMessage(inboundState.lastFrameNanos, bytesBeforeHeaders, nowNanos);
    }
    inboundState.lastFrameNanos = nowNanos;
    sendQueue.onData(data.readableBytes());
    boolean startsMessage = advance(data);
    // Each frame still queued for the handler has at least one unconsumed byte.
    inboundState.queuedFrames =
        Math.min(inboundState.queuedFrames, unconsumedBytes() - data.readableBytes());
    long reservedBytes =
        inboundState.remainingBytes > 0 && inboundState.length <= maxMessageBytes
            ? inboundState.length
                + inboundState.remainingBytes // the decoded message plus the buffers yet to arrive
            : 0;
    long extraFrames = Math.max(0, inboundState.frames + inboundState.queuedFrames - 1);
    long bytes = reservedBytes + extraFrames * FRAME_OVERHEAD_BYTES;
    long delta = bytes - inboundState.chargedBytes;
    if (!startsMessage || reservedBytes <= SMALL_MESSAGE_BYTES) {
      account.charge(delta);
    } else if (!account.tryCharge(delta)) {
      reject(Rejection.OVER_BUDGET);
      return false;
    }
    inboundState.chargedBytes = bytes;
    inboundState.reservedBytes = reservedBytes;
    return true;
  }

  /// Advances over a frame's payload. Returns whether it completed a length prefix.
  private boolean advance(ByteBuf data) {
    boolean completesPrefix = false;
    inboundState.frames++;
    for (int index = data.readerIndex(); index < data.writerIndex(); ) {
      if (inboundState.prefixBytes < PREFIX_BYTES) {
        int next = data.getUnsignedByte(index++);
        inboundState.length =
            inboundState.prefixBytes++ == 0 ? 0 : (inboundState.length << Byte.SIZE) | next;
        if (inboundState.prefixBytes == PREFIX_BYTES) {
          inboundState.remainingBytes = inboundState.length;
          completesPrefix = true;
        }
      } else {
        int skipped = (int) Math.min(inboundState.remainingBytes, data.writerIndex() - index);
        inboundState.remainingBytes -= skipped;
        index += skipped;
      }
      if (inboundState.prefixBytes == PREFIX_BYTES && inboundState.remainingBytes == 0) {
        onMessageComplete();
      }
    }
    return completesPrefix;
  }

  private void onMessageComplete() {
    inboundState.prefixBytes = 0;
    inboundState.queuedFrames += inboundState.frames;
    inboundState.frames = 0;
    inboundState.ticks = 0;
  }

  @Override
  public void onTick(Runnable action) {
    tickAction = action;
  }

  /// Enforces deadlines. Time during which the handler is not reading does not count, because flow
  /// control may be what is delaying the message.
  void tick() {
    if (inboundState.prefixBytes > 0
        && unconsumedBytes() == 0
        && ++inboundState.ticks == DEADLINE_TICKS) {
      reject(Rejection.TIMED_OUT);
    }
    tickAction.run();
  }

  /// Rejects the call if it holds memory for a message of which nothing has arrived since then.
  void rejectIfSilentSince(long nanos) {
    if (inboundState.lastFrameNanos - nanos >= 0 || unconsumedBytes() > 0) {
      return;
    }
    if (!stream.state().localSideOpen()) {
      reset(Http2Error.NO_ERROR); // it has its status, but the client keeps the stream open
    } else if (rejection == null
        && (!hasData || inboundState.reservedBytes > SMALL_MESSAGE_BYTES)) {
      reject(Rejection.OVER_BUDGET);
    }
  }

  private int unconsumedBytes() {
    return encoder.connection().local().flowController().unconsumedBytes(stream);
  }

  /// Discards the rest of the call's input.
  private void reject(Rejection reason) {
    account.charge(-inboundState.reservedBytes);
    inboundState.reservedBytes = 0;
    rejection = reason;
    rejectionListener.accept(reason);
  }

  void onClosed() {
    account.finish();
  }

  @Override
  public void write(byte[] bytes, Runnable onWritten, Runnable onClosed) {
    // gRPC writes its prefix in a task that may not be queued yet, and this write must come after
    // it.
    context
        .executor()
        .execute(() -> context.executor().execute(() -> writeNow(bytes, onWritten, onClosed)));
  }

  private void writeNow(byte[] bytes, Runnable onWritten, Runnable onClosed) {
    ByteBuf data;
    try {
      data = context.alloc().directBuffer(bytes.length).writeBytes(bytes);
    } catch (OutOfMemoryError e) {
      // Direct memory is exhausted. The writer is blocked until one of its callbacks runs.
      reset();
      onClosed.run();
      return;
    }
    ChannelFuture writeFuture =
        encoder.writeData(context, stream.id(), data, 0, false, context.newPromise());
    writeFuture.addListener(
        result -> {
          if (result.isSuccess()) {
            onWritten.run();
          } else {
            reset();
            onClosed.run();
          }
        });
    context.channel().flush(); // via the HTTP/2 handler, which applies flow control
  }

  @Override
  public void reset() {
    reset(Http2Error.INTERNAL_ERROR);
  }

  private void reset(Http2Error error) {
    if (encoder.connection().stream(stream.id()) != null) {
      var unused = encoder.writeRstStream(context, stream.id(), error.code(), context.newPromise());
      stream.close(); // otherwise Netty retains the data until the reset can be written
      context.channel().flush();
    }
  }

  @Override
  public void sendStatusBeforeReset(Status status) {
    if (!stream.state().localSideOpen()
        || stream.isResetSent()
        || stream.isTrailersSent()
        || encoder.flowController().hasFlowControlled(stream)) {
      return;
    }
    Http2Headers trailers =
        new DefaultHttp2Headers()
            .setInt("grpc-status", status.getCode().value())
            .set("grpc-message", String.valueOf(status.getDescription()));
    if (!stream.isHeadersSent()) {
      trailers.status("200").set("content-type", "application/grpc");
    }
    // Bypasses the encoder, which would fail the connection if a handler then sent its headers.
    var unused =
        encoder
            .frameWriter()
            .writeHeaders(context, stream.id(), trailers, 0, true, context.newPromise());
    // Netty omits gRPC's own reset if this one has not been flushed yet.
    unused =
        encoder.writeRstStream(
            context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
  }

  @Override
  public void defer(Runnable task) {
    ReadScheduler.defer(context.channel(), account, task);
  }

  @Override
  public Future<?> schedule(Duration delay, Runnable action) {
    return context.executor().schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
  }
}
