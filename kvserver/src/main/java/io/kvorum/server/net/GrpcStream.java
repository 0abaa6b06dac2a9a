package io.kvorum.server.net;

import io.kvorum.server.admission.CallAccount;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The HTTP/2 stream of a gRPC call, below grpc-java.
///
/// It follows the length prefixes of the incoming messages. A message that spans several frames is
/// charged in full as soon as its length is known, and has to arrive by a deadline. A client that
/// sends too many of them at once is thus rejected before the member has buffered any.
///
/// Owned by the event loop of the connection.
final class GrpcStream implements CallStream {
  private static final int PREFIX_BYTES = 5;

  /// The heap objects with which grpc-java holds on to one DATA frame, however short.
  private static final int FRAME_OVERHEAD_BYTES = 128;

  /// Messages that need no more than this, such as keep-alives, are never rejected.
  private static final int SMALL_BYTES = 2 << 10;

  private final ChannelHandlerContext context;
  private final Http2ConnectionEncoder encoder;
  private final Http2Stream stream;
  private final CallAccount account;
  private final Input input = new Input();
  private Consumer<Rejection> rejectionListener = rejection -> {};
  private @Nullable Rejection rejection; // null unless the input was rejected
  private Runnable tickAction = () -> {};

  /// The position within the current message, and what has been charged for it.
  private static final class Input {
    int prefixBytes;
    long length;
    long missingBytes;
    long frames;
    int ticks;
    long queuedFrames; // of complete messages that the handler has not requested yet
    long chargedBytes;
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

  /// Accounts for a DATA frame. Returns false if it must be discarded, because the call's input has
  /// been rejected.
  ///
  /// @param maxMessageBytes grpc-java rejects longer messages by itself
  boolean accept(ByteBuf data, int maxMessageBytes) {
    if (rejection != null) {
      return false;
    }
    boolean beginsMessage = advance(data);
    // Frames that still wait for the handler have at least one unconsumed byte each.
    input.queuedFrames = Math.min(input.queuedFrames, unconsumedBytes() - data.readableBytes());
    long reservedBytes =
        input.missingBytes > 0 && input.length <= maxMessageBytes
            ? input.length + input.missingBytes // its decoded form, and the buffers still to come
            : 0;
    long extraFrames = Math.max(0, input.frames + input.queuedFrames - 1);
    long bytes = reservedBytes + extraFrames * FRAME_OVERHEAD_BYTES;
    long change = bytes - input.chargedBytes;
    if (!beginsMessage || reservedBytes <= SMALL_BYTES) {
      account.charge(change);
    } else if (!account.tryCharge(change)) {
      reject(Rejection.OVER_BUDGET);
      return false;
    }
    input.chargedBytes = bytes;
    return true;
  }

  /// Moves past the bytes of a frame. Returns whether they complete a length prefix.
  private boolean advance(ByteBuf data) {
    boolean completesPrefix = false;
    input.frames++;
    for (int at = data.readerIndex(); at < data.writerIndex(); ) {
      if (input.prefixBytes < PREFIX_BYTES) {
        int next = data.getUnsignedByte(at++);
        input.length = input.prefixBytes++ == 0 ? 0 : (input.length << Byte.SIZE) | next;
        if (input.prefixBytes == PREFIX_BYTES) {
          input.missingBytes = input.length;
          completesPrefix = true;
        }
      } else {
        int skipped = (int) Math.min(input.missingBytes, data.writerIndex() - at);
        input.missingBytes -= skipped;
        at += skipped;
      }
      if (input.prefixBytes == PREFIX_BYTES && input.missingBytes == 0) {
        messageEnded();
      }
    }
    return completesPrefix;
  }

  private void messageEnded() {
    input.prefixBytes = 0;
    input.queuedFrames += input.frames;
    input.frames = 0;
    input.ticks = 0;
  }

  @Override
  public void onTick(Runnable action) {
    tickAction = action;
  }

  /// Enforces the deadlines. While the handler is not reading, flow control may be what holds back
  /// the rest of a message, so that time does not count.
  void tick() {
    if (input.prefixBytes > 0 && unconsumedBytes() == 0 && ++input.ticks == DEADLINE_TICKS) {
      reject(Rejection.TIMED_OUT);
    }
    tickAction.run();
  }

  private int unconsumedBytes() {
    return encoder.connection().local().flowController().unconsumedBytes(stream);
  }

  private void reject(Rejection reason) {
    rejection = reason;
    rejectionListener.accept(reason);
  }

  void closed() {
    account.end();
  }

  @Override
  public void write(byte[] bytes, Runnable taken, Runnable gone) {
    // gRPC sends its own bytes in a task that may not be queued yet. This write must follow them.
    context
        .executor()
        .execute(() -> context.executor().execute(() -> writeNow(bytes, taken, gone)));
  }

  private void writeNow(byte[] bytes, Runnable taken, Runnable gone) {
    ByteBuf data = context.alloc().directBuffer(bytes.length).writeBytes(bytes);
    ChannelFuture written =
        encoder.writeData(context, stream.id(), data, 0, false, context.newPromise());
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
    if (encoder.connection().stream(stream.id()) != null) {
      var unused =
          encoder.writeRstStream(
              context, stream.id(), Http2Error.INTERNAL_ERROR.code(), context.newPromise());
      stream.close(); // Netty would keep its data until the client has made room for the reset
      context.channel().flush();
    }
  }

  @Override
  public Future<?> after(Duration delay, Runnable action) {
    return context.executor().schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
  }
}
