package io.kvorum.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.grpc.Drainable;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.response.Piece;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// Writes the responses for one gateway call. Encoded messages are queued in network buffers until
/// the client has consumed the JSON for earlier ones.
///
/// Messages may be added from any thread. All other state is confined to the exchange's event loop.
final class GatewayResponseWriter extends CallStream {
  /// The number of queued bytes at which backpressure is applied to the handler.
  private static final int MAX_QUEUED_BYTES = 32 << 10;

  private static final int MAX_PADDING_BYTES = 64 << 10; // per write

  /// An encoded message up to this size is transcoded in a single write, and therefore as a single
  /// chunk.
  private static final int SMALL_MESSAGE_BYTES = 2 << 10;

  /// Disables nginx's response buffering, so that stream messages are forwarded immediately.
  private static final SimpleHttpResponse.Header NO_BUFFERING =
      new SimpleHttpResponse.Header("x-accel-buffering", "no");

  private final HttpExchange exchange;
  private final boolean isStream;
  private final boolean isChunkedStream;
  private final Descriptor type;
  private final ResponseTranscoder transcoder;
  private final Runnable onReady;
  private final Consumer<Status> onAborted;
  private final AtomicLong queuedBytes = new AtomicLong();
  private final Queue<Segment> segments = new ArrayDeque<>();
  private Optional<Completion> completion = Optional.empty();
  private Runnable cancelTicker = () -> {};
  private boolean headersSent;
  private boolean isPadding;
  private boolean hasFailed;
  private boolean isClosed;

  /// A segment of an encoded message.
  ///
  /// @param onDone runs when the bytes have been transcoded, or discarded because the call closed
  /// @param chunkBytes the HTTP/1.1 chunk size for the whole message, or 0 if not needed. Read only
  ///   from a message's first segment
  private record Segment(InputStream bytes, int size, Runnable onDone, long chunkBytes) {}

  /// The status with which the handler closed the call.
  private record Completion(Status status, Runnable onSent) {}

  /// @param onReady runs whenever backpressure is lifted
  /// @param onAborted must fail the call
  GatewayResponseWriter(
      HttpExchange exchange,
      MethodDescriptor method,
      Runnable onReady,
      Consumer<Status> onAborted) {
    this.exchange = exchange;
    this.isStream = method.isServerStreaming();
    this.isChunkedStream = isStream && exchange.isChunked();
    this.type = method.getOutputType();
    this.transcoder = new ResponseTranscoder(type, isStream);
    this.onReady = onReady;
    this.onAborted = onAborted;
    exchange.onReady(this::send);
  }

  /// Returns whether the handler can send another message without exceeding the queue limit.
  /// Thread-safe.
  boolean isReady() {
    return queuedBytes.get() < MAX_QUEUED_BYTES;
  }

  /// Queues a message that the handler has built whole. Thread-safe.
  ///
  /// @throws IOException if network memory is exhausted
  void add(InputStream message) throws IOException {
    int length = message.available();
    byte[] prefix = toVarint(length);
    ByteBuf bytes = exchange.allocate(prefix.length + length).writeBytes(prefix);
    ((Drainable) message).drainTo(new ByteBufOutputStream(bytes));
    enqueueStart(bytes, length, 0, () -> {});
  }

  /// The transcoder expects a varint in place of gRPC's prefix, which is never shorter.
  @Override
  protected void write(Piece.Part part, IntConsumer onDone) {
    int size = part.sizeBytes();
    ByteBuf bytes =
        Unpooled.wrappedBuffer(Integer.MAX_VALUE, part.buffers().toArray(ByteBuf[]::new));
    if (part.beginsMessage()) {
      byte[] prefix = toVarint(part.messageBytes());
      bytes.skipBytes(Piece.PREFIX_BYTES - prefix.length).setBytes(bytes.readerIndex(), prefix);
      enqueueStart(bytes, part.messageBytes(), part.keyValues(), () -> onDone.accept(size));
    } else {
      enqueue(new Segment(new ByteBufInputStream(bytes, true), size, () -> onDone.accept(size), 0));
    }
  }

  private static byte[] toVarint(int value) {
    byte[] bytes = new byte[CodedOutputStream.computeUInt32SizeNoTag(value)];
    try {
      CodedOutputStream.newInstance(bytes).writeUInt32NoTag(value);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    return bytes;
  }

  /// @param bytes the length of a message, and its first bytes or all of them
  private void enqueueStart(ByteBuf bytes, int messageBytes, long keyValues, Runnable onDone) {
    long encodedBytes =
        (long) CodedOutputStream.computeUInt32SizeNoTag(messageBytes) + messageBytes;
    boolean isSingleWrite =
        messageBytes <= SMALL_MESSAGE_BYTES && bytes.readableBytes() == encodedBytes;
    long chunkBytes =
        isChunkedStream && !isSingleWrite
            ? ChunkSizer.chunkBytes(
                type, new ByteBufInputStream(bytes.duplicate()), encodedBytes, keyValues)
            : 0;
    enqueue(
        new Segment(
            new ByteBufInputStream(bytes, true), bytes.readableBytes(), onDone, chunkBytes));
  }

  private void enqueue(Segment segment) {
    queuedBytes.addAndGet(segment.size());
    exchange
        .loop()
        .execute(() -> {
          segments.add(segment);
          if (isClosed) {
            discard();
          } else {
            send();
          }
        });
  }

  /// Closes the call after the queued messages have been written, then runs `onSent`. Thread-safe.
  void complete(Status status, Runnable onSent) {
    exchange
        .loop()
        .execute(() -> {
          completion = completion.or(() -> Optional.of(new Completion(status, onSent)));
          send();
        });
  }

  /// Fails the call immediately.
  void fail(Status status) {
    discard();
    if (!hasFailed) {
      hasFailed = true;
      finish(status);
    }
  }

  /// Discards queued messages because the call has closed.
  void discard() {
    isClosed = true;
    cancelTicker.run();
    while (!segments.isEmpty()) {
      Segment segment = segments.remove();
      release(segment);
      segment.onDone().run();
    }
  }

  private static void release(Segment segment) {
    try {
      segment.bytes().close();
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error releasing a buffer", e);
    }
  }

  @Override
  public CallAccount account() {
    return exchange.account();
  }

  @Override
  public Executor loop() {
    return exchange.loop();
  }

  @Override
  public void onTick(Runnable action) {
    if (isClosed) {
      return;
    }
    long millis = TICK_INTERVAL.toMillis();
    Future<?> tickTask =
        exchange.loop().scheduleWithFixedDelay(action, millis, millis, TimeUnit.MILLISECONDS);
    cancelTicker = () -> tickTask.cancel(false);
  }

  @Override
  public Wait waitingFor() {
    if (hasPendingData()) {
      return Wait.READER;
    }
    if (exchange.body().isWaitingForMemory()) {
      return Wait.MEMORY;
    }
    return exchange.body().isReceivingLargeBody() ? Wait.REST_OF_REQUEST : Wait.NOTHING;
  }

  @Override
  public long position() {
    return exchange.position();
  }

  @Override
  public void releaseRequest() {
    exchange.body().releaseReservation();
  }

  @Override
  protected void abort(Status status) {
    if (headersSent) {
      exchange.abort();
    }
    onAborted.accept(status);
  }

  /// Aborts the exchange, so that the client can tell that the response is incomplete. Thread-safe.
  void reset() {
    exchange.loop().execute(exchange::abort);
  }

  @Override
  public void defer(Runnable task) {
    exchange.defer(account(), task);
  }

  @Override
  public Future<?> schedule(Duration delay, Runnable action) {
    return exchange.loop().schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Writes queued data while the connection is writable.
  private void send() {
    while (!isClosed && hasPendingData() && (!headersSent || exchange.isReady())) {
      try {
        if (isPadding) {
          pad();
        } else {
          sendSegment(segments.element());
        }
      } catch (IOException e) {
        throw new UncheckedIOException("unexpected I/O error transcoding a message", e);
      }
    }
    if (!isClosed && !hasPendingData() && completion.isPresent()) {
      isClosed = true;
      cancelTicker.run();
      finish(completion.get().status());
      completion.get().onSent().run();
    }
  }

  private boolean hasPendingData() {
    return isPadding || !segments.isEmpty();
  }

  /// Pads the unused remainder of a chunk with spaces and a final newline.
  private void pad() {
    long remaining = exchange.remainingChunkBytes();
    byte[] spaces = new byte[(int) Math.min(remaining, MAX_PADDING_BYTES)];
    Arrays.fill(spaces, (byte) ' ');
    if (spaces.length == remaining) {
      spaces[spaces.length - 1] = '\n';
      isPadding = false;
    }
    exchange.write(ByteString.copyFrom(spaces));
  }

  private void sendSegment(Segment segment) throws IOException {
    if (segment.chunkBytes() > 0 && transcoder.isAtMessageBoundary()) {
      sendHeaders();
      exchange.beginChunk(segment.chunkBytes());
    }
    ByteString json = transcoder.convert(segment.bytes());
    isPadding = transcoder.isAtMessageBoundary() && exchange.remainingChunkBytes() > json.size();
    write(isPadding ? json.substring(0, json.size() - 1) : json); // the newline follows the padding
    if (segment.bytes().available() == 0) {
      segments.remove();
      release(segment);
      long queuedBefore = queuedBytes.getAndAdd(-segment.size());
      segment.onDone().run();
      if (queuedBefore >= MAX_QUEUED_BYTES && queuedBefore - segment.size() < MAX_QUEUED_BYTES) {
        onReady.run();
      }
    }
  }

  private void write(ByteString json) {
    if (!headersSent && !isStream && transcoder.isAtMessageBoundary()) {
      headersSent = true;
      exchange.send(SimpleHttpResponse.json(200, json));
    } else if (!json.isEmpty()) {
      sendHeaders();
      exchange.write(json);
    }
  }

  /// Headers are deferred until the first message, because an earlier error changes the HTTP
  /// status.
  private void sendHeaders() {
    if (!headersSent) {
      headersSent = true;
      exchange.begin(
          200,
          isStream
              ? List.of(SimpleHttpResponse.JSON, NO_BUFFERING)
              : List.of(SimpleHttpResponse.JSON));
    }
  }

  private void finish(Status status) {
    if (!transcoder.isAtMessageBoundary() || isPadding) {
      exchange.abort();
    } else if (headersSent) {
      if (!status.isOk() && isStream) {
        exchange.write(GatewayErrors.streamError(status));
      }
      exchange.end();
    } else if (status.isOk()) {
      exchange.send(new SimpleHttpResponse(200, List.of(), ByteString.EMPTY)); // an empty stream
    } else {
      exchange.send(
          GatewayErrors.toResponse(
              status,
              isStream ? GatewayErrors.streamError(status) : GatewayErrors.unaryError(status)));
    }
  }
}
