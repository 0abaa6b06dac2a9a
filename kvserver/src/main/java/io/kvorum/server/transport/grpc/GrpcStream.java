package io.kvorum.server.transport.grpc;

import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.response.Piece;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.LingeringCloseHandler;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.net.ReadScheduler;
import io.kvorum.server.transport.net.RequestReservation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// The HTTP/2 stream of a gRPC call, below the grpc-java layer.
///
/// Tracks the length prefixes of inbound messages, and gives a large one flow-control credit only
/// once it has a [RequestReservation]. Writes the pieces of responses.
///
/// Confined to the connection's event loop.
final class GrpcStream extends CallStream {
  private static final int PREFIX_BYTES = 5;

  /// grpc-java's heap overhead per buffered DATA frame, regardless of its size.
  private static final int FRAME_OVERHEAD_BYTES = 128;

  /// Messages that need at most this much memory, such as keep-alives, are never rejected.
  private static final int SMALL_MESSAGE_BYTES = 2 << 10;

  private final ChannelHandlerContext context;
  private final Http2ConnectionEncoder encoder;
  private final DataWriter writer;
  private final Http2FrameListener grpc;
  private final Http2Stream stream;
  private final CallAccount account;
  private final InboundState inboundState = new InboundState();
  private Consumer<Rejection> rejectionListener = rejection -> {};
  private @Nullable Rejection rejection; // null unless the input was rejected
  private Runnable tickAction = () -> {};
  private @Nullable RequestReservation reservation; // for the latest large message
  private long position;
  private long missingResponseBytes; // of the message that has begun

  /// The parse position in the current message, and the amount charged for it.
  private static final class InboundState {
    int prefixBytes;
    long length;
    long remainingBytes;
    long frames;
    long queuedFrames; // frames of complete messages not yet requested by the handler
    long chargedBytes;
    boolean isLarge;
    boolean isTooLarge;
    boolean hasReservation;
  }

  GrpcStream(
      ChannelHandlerContext context,
      Http2ConnectionEncoder encoder,
      DataWriter writer,
      Http2FrameListener grpc,
      Http2Stream stream,
      CallAccount account) {
    this.context = context;
    this.encoder = encoder;
    this.writer = writer;
    this.grpc = grpc;
    this.stream = stream;
    this.account = account;
  }

  @Override
  public CallAccount account() {
    return account;
  }

  @Override
  public Executor loop() {
    return context.executor();
  }

  @Override
  protected boolean supportsCompression() {
    return true;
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
  /// @param maxMessageBytes the size above which a message ends the call
  boolean accept(ByteBuf data, int maxMessageBytes) {
    if (rejection != null || inboundState.isTooLarge) {
      return false;
    }
    position += data.readableBytes();
    advance(data, maxMessageBytes);
    if (inboundState.isTooLarge) {
      endAsTooLarge(maxMessageBytes);
      return false;
    }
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

  /// grpc-java would cancel a stream whose response has begun, without a status.
  private void endAsTooLarge(int maxMessageBytes) {
    Status status =
        Status.RESOURCE_EXHAUSTED.withDescription(
            "gRPC message exceeds maximum size %d: %d"
                .formatted(maxMessageBytes, inboundState.length));
    context.executor().execute(() -> abort(status));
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
          if (inboundState.length > maxMessageBytes) {
            inboundState.isTooLarge = true;
            return;
          }
          inboundState.isLarge = RequestReservation.isLarge(inboundState.length);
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
        ? position + account.connection().transferredBytes()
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

  /// If a write fails, Netty closes the stream or the connection, and notifies grpc-java.
  @Override
  protected void write(Piece.Part part, IntConsumer onDone) {
    missingResponseBytes +=
        (part.beginsMessage() ? (long) Piece.PREFIX_BYTES + part.messageBytes() : 0)
            - part.sizeBytes();
    for (ByteBuf buffer : part.buffers()) {
      int bytes = buffer.readableBytes();
      ChannelPromise promise = context.newPromise();
      promise.addListener(result -> {
        account.connection().recordSent(bytes);
        onDone.accept(bytes);
      });
      writer.writeData(context, stream, buffer, promise);
    }
  }

  /// In the middle of a message, grpc-go reports every status as `Internal: unexpected EOF`, which
  /// etcd's client retries only for a watch. It reports a closed connection as `UNAVAILABLE`. So
  /// the connection is closed, unless the client is reading all of it except for this stream, which
  /// a unary call in Go never does.
  @Override
  protected void abort(Status status) {
    if (encoder.connection().stream(stream.id()) == null) {
      return;
    }
    Http2RemoteFlowController responses = encoder.flowController();
    boolean isOnlyStreamBlocked =
        responses.windowSize(stream) <= 0
            && responses.windowSize(encoder.connection().connectionStream()) > 0
            && context.channel().isWritable();
    if ((missingResponseBytes > 0 || responses.hasFlowControlled(stream)) && !isOnlyStreamBlocked) {
      LingeringCloseHandler.closeNow(context.channel());
      return;
    }
    if (canSendTrailers()) {
      writeTrailers(status);
    }
    cancelCall();
    reset(Http2Error.NO_ERROR);
  }

  /// A client retries a refused stream once. The `GOAWAY` before it takes this connection out of
  /// the client's rotation until it has reconnected, so that the retry goes to another member.
  @Override
  public boolean tryRefuse() {
    context.executor().execute(this::refuse); // grpc-java may still be creating the call
    return true;
  }

  private void refuse() {
    if (encoder.connection().stream(stream.id()) == null) {
      return;
    }
    if (!encoder.connection().goAwaySent()) {
      var unused =
          encoder.writeGoAway(
              context,
              encoder.connection().remote().lastStreamCreated(),
              Http2Error.NO_ERROR.code(),
              Unpooled.EMPTY_BUFFER,
              context.newPromise());
    }
    cancelCall();
    reset(Http2Error.REFUSED_STREAM);
  }

  /// grpc-java has no way to end a call whose data is still queued, and does not notice that Netty
  /// has closed a stream. So it is told that the client has canceled the call.
  private void cancelCall() {
    try {
      grpc.onRstStreamRead(context, stream.id(), Http2Error.CANCEL.code());
    } catch (Http2Exception e) { // it has counted too many resets
      LingeringCloseHandler.closeNow(context.channel());
    }
  }

  /// Tells a client that is still sending to stop (RFC 9113 §8.1). grpc-java leaves that out, and
  /// returns no more credit for the stream. A proxy that is forwarding a large request would wait
  /// for that forever, with its client's other calls behind it.
  void onEndedBeforeClient() {
    context.executor().execute(() -> reset(Http2Error.NO_ERROR)); // Netty is still flushing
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
