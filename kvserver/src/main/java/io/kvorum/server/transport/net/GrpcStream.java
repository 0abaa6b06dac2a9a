package io.kvorum.server.transport.net;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.Refusals;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The HTTP/2 stream of a gRPC call, below the grpc-java layer.
///
/// Tracks the length prefixes of inbound messages, and gives a large one flow-control credit only
/// once it has a [RequestReservation].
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
  private final InboundState inboundState = new InboundState();
  private Consumer<Rejection> rejectionListener = rejection -> {};
  private @Nullable Rejection rejection; // null unless the input was rejected
  private Runnable tickAction = () -> {};
  private @Nullable RequestReservation reservation; // for the latest large message
  private long position;
  private volatile boolean
      sendsPieces; // if so, a message can be unfinished although nothing is queued

  /// The parse position in the current message, and the amount charged for it.
  private static final class InboundState {
    int prefixBytes;
    long length;
    long remainingBytes;
    long frames;
    long queuedFrames; // frames of complete messages not yet requested by the handler
    long chargedBytes;
    boolean isLarge;
    boolean hasReservation;
  }

  GrpcStream(
      ChannelHandlerContext context,
      Http2ConnectionEncoder encoder,
      Http2Stream stream,
      CallAccount account) {
    this.context = context;
    this.encoder = encoder;
    this.stream = stream;
    this.account = account;
  }

  @Override
  public CallAccount account() {
    return account;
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
    position += data.readableBytes();
    advance(data, maxMessageBytes);
    // Each frame still queued for the handler has at least one unconsumed byte.
    inboundState.queuedFrames =
        Math.min(inboundState.queuedFrames, unconsumedBytes() - data.readableBytes());
    long extraFrames = Math.max(0, inboundState.frames + inboundState.queuedFrames - 1);
    account.charge(extraFrames * FRAME_OVERHEAD_BYTES - inboundState.chargedBytes);
    inboundState.chargedBytes = extraFrames * FRAME_OVERHEAD_BYTES;
    if (inboundState.remainingBytes == 0 || inboundState.length <= SMALL_MESSAGE_BYTES) {
      return true;
    }
    if (!isGranted() && !account.tryCharge(0)) {
      reject(Rejection.OVER_BUDGET);
      return false;
    }
    if (inboundState.isLarge
        && !inboundState.hasReservation
        && flowControl().windowSize(stream) <= PortLimits.STREAM_WINDOW_BYTES / 2) {
      reserve();
    }
    return true;
  }

  /// Returns whether the last frame has ended in the middle of a message.
  boolean isWithinMessage() {
    return inboundState.prefixBytes > 0;
  }

  private boolean isGranted() {
    return inboundState.hasReservation && reservation != null && reservation.isGranted();
  }

  private void reserve() {
    releaseReservation();
    inboundState.hasReservation = true;
    reservation =
        new RequestReservation(
            account, inboundState.length, context.executor(), this::onGranted, this::onPreempted);
  }

  private void onGranted() {
    if (inboundState.hasReservation) {
      setWindow((int) inboundState.length);
      context.channel().flush();
    }
  }

  private void onPreempted() {
    if (inboundState.hasReservation && rejection == null) {
      account.recordRefusal(Refusals.Reason.PREEMPTED);
      reject(Rejection.PREEMPTED);
    }
  }

  /// Sets how much credit Netty keeps the client supplied with. At zero, it returns none.
  private void setWindow(int bytes) {
    try {
      flowControl().incrementWindowSize(stream, bytes - flowControl().initialWindowSize(stream));
    } catch (Http2Exception e) {
      throw new IllegalStateException("the window has overflowed", e);
    }
  }

  @Override
  public void releaseRequest() {
    if (!inboundState.hasReservation) { // otherwise it belongs to the next message
      releaseReservation();
    }
  }

  private void releaseReservation() {
    if (reservation != null) {
      reservation.release();
      reservation = null;
    }
  }

  /// Advances over a frame's payload.
  private void advance(ByteBuf data, int maxMessageBytes) {
    inboundState.frames++;
    for (int index = data.readerIndex(); index < data.writerIndex(); ) {
      if (inboundState.prefixBytes < PREFIX_BYTES) {
        int next = data.getUnsignedByte(index++);
        inboundState.length =
            inboundState.prefixBytes++ == 0 ? 0 : (inboundState.length << Byte.SIZE) | next;
        if (inboundState.prefixBytes == PREFIX_BYTES) {
          inboundState.remainingBytes = inboundState.length;
          inboundState.isLarge =
              RequestReservation.isLarge(inboundState.length)
                  && inboundState.length <= maxMessageBytes;
          if (inboundState.isLarge) {
            setWindow(0);
          }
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
  }

  private void onMessageComplete() {
    inboundState.prefixBytes = 0;
    inboundState.queuedFrames += inboundState.frames;
    inboundState.frames = 0;
    inboundState.hasReservation = false;
    if (inboundState.isLarge) {
      inboundState.isLarge = false;
      setWindow(PortLimits.STREAM_WINDOW_BYTES);
    }
  }

  @Override
  public void onTick(Runnable action) {
    tickAction = action;
  }

  void tick() {
    tickAction.run();
  }

  /// While the handler is not reading, flow control may be what is delaying a message.
  @Override
  public Wait waitingFor() {
    if (encoder.flowController().hasFlowControlled(stream)) {
      return Wait.READER;
    }
    if (rejection == null && inboundState.hasReservation && !isGranted()) {
      return Wait.MEMORY;
    }
    return isWithinMessage() && unconsumedBytes() == 0 ? Wait.REST_OF_REQUEST : Wait.NOTHING;
  }

  /// A response that has credit waits for the connection, whose progress then counts as its own.
  @Override
  public long position() {
    return waitingFor() == Wait.READER && encoder.flowController().windowSize(stream) > 0
        ? position + account.connection().freedBufferBytes()
        : position;
  }

  void onWindowUpdate(int bytes) {
    position += bytes;
  }

  private Http2LocalFlowController flowControl() {
    return encoder.connection().local().flowController();
  }

  private int unconsumedBytes() {
    return flowControl().unconsumedBytes(stream);
  }

  /// Discards the rest of the call's input.
  private void reject(Rejection reason) {
    releaseReservation();
    rejection = reason;
    rejectionListener.accept(reason);
  }

  void onClosed() {
    releaseReservation();
    account.finish();
  }

  /// grpc-java allocates a buffer for the whole message, up to 1 MiB, and would keep it until the
  /// client has read the prefix.
  @Override
  public void sendPrefix(Runnable send) {
    sendsPieces = true;
    AccountingAllocator.withSmallMessageBuffers(send);
  }

  @Override
  public void write(ByteString bytes, Runnable onWritten, Runnable onClosed) {
    // gRPC writes its prefix in a task that may not be queued yet, and this write must come after
    // it.
    context
        .executor()
        .execute(() -> context.executor().execute(() -> writeNow(bytes, onWritten, onClosed)));
  }

  /// If the write fails, Netty closes the stream or the connection, and notifies gRPC. Closing the
  /// stream here would hide it from gRPC, and the call would never release what it holds.
  private void writeNow(ByteString bytes, Runnable onWritten, Runnable onClosed) {
    ByteBuf data = Unpooled.wrappedBuffer(bytes.asReadOnlyByteBuffer());
    ChannelFuture writeFuture =
        encoder.writeData(context, stream.id(), data, 0, false, context.newPromise());
    writeFuture.addListener(
        result -> {
          if (result.isSuccess()) {
            onWritten.run();
          } else {
            onClosed.run();
          }
        });
    context.channel().flush(); // via the HTTP/2 handler, which applies flow control
  }

  /// In the middle of a message, grpc-go reports every status as `Internal: unexpected EOF`, which
  /// etcd's client retries only for a watch. It reports a closed connection as `UNAVAILABLE`. So
  /// the connection is closed, unless the client is reading all of it except for this stream, which
  /// a unary call in Go never does.
  @Override
  public void abort(Status status) {
    if (encoder.connection().stream(stream.id()) == null) {
      return;
    }
    Http2RemoteFlowController responses = encoder.flowController();
    boolean isOnlyStreamBlocked =
        responses.windowSize(stream) <= 0
            && responses.windowSize(encoder.connection().connectionStream()) > 0
            && context.channel().isWritable();
    if ((sendsPieces || responses.hasFlowControlled(stream)) && !isOnlyStreamBlocked) {
      LingeringCloseHandler.closeNow(context.channel());
      return;
    }
    if (canSendTrailers()) {
      writeTrailers(status);
    }
    reset();
  }

  private void reset() {
    if (encoder.connection().stream(stream.id()) != null) {
      var unused =
          encoder.writeRstStream(
              context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
      stream.close(); // otherwise Netty retains the data until the reset can be written
      context.channel().flush();
    }
  }

  @Override
  public void sendStatusBeforeReset(Status status) {
    if (canSendTrailers() && !encoder.flowController().hasFlowControlled(stream)) {
      writeTrailers(status);
      // Netty omits gRPC's own reset if this one has not been flushed yet.
      var unused =
          encoder.writeRstStream(
              context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
    }
  }

  private boolean canSendTrailers() {
    return stream.state().localSideOpen() && !stream.isResetSent() && !stream.isTrailersSent();
  }

  private void writeTrailers(Status status) {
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
