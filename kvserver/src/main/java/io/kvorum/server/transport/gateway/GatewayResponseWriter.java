package io.kvorum.server.transport.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.grpc.Drainable;
import io.grpc.Status;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Writes the responses for one gateway call. Encoded messages are queued in network buffers until
/// the client has consumed the JSON for earlier ones.
///
/// Messages may be added from any thread. All other state is confined to the exchange's event loop.
final class GatewayResponseWriter implements CallStream {
  /// The number of queued bytes at which backpressure is applied to the handler.
  private static final int MAX_QUEUED_BYTES = 32 << 10;

  /// A message's memory is released in segments of this size.
  private static final int SEGMENT_BYTES = 64 << 10;

  private static final int MAX_LENGTH_PREFIX_BYTES = 5;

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
  private final AtomicLong queuedBytes = new AtomicLong();
  private final Queue<Segment> segments = new ArrayDeque<>();
  private Optional<Completion> completion = Optional.empty();
  private Runnable cancelTicker = () -> {};
  private boolean headersSent;
  private boolean isPadding;
  private boolean hasFailed;
  private boolean isClosed;

  /// A segment of one or more encoded messages.
  ///
  /// @param onConsumed runs when the bytes have been transcoded
  /// @param onDiscarded runs instead if the call closes first
  /// @param chunkBytes the HTTP/1.1 chunk size for the whole message, or 0 if not needed. Read only
  ///   from a message's first segment
  private record Segment(
      InputStream bytes, int size, Runnable onConsumed, Runnable onDiscarded, long chunkBytes) {
    Segment withChunkBytes(long chunk) {
      return new Segment(bytes, size, onConsumed, onDiscarded, chunk);
    }
  }

  /// The status with which the handler closed the call.
  private record Completion(Status status, Runnable onSent) {}

  /// @param onReady runs whenever backpressure is lifted
  GatewayResponseWriter(HttpExchange exchange, MethodDescriptor method, Runnable onReady) {
    this.exchange = exchange;
    this.isStream = method.isServerStreaming();
    this.isChunkedStream = isStream && exchange.isChunked();
    this.type = method.getOutputType();
    this.transcoder = new ResponseTranscoder(type, isStream);
    this.onReady = onReady;
    exchange.onReady(this::send);
  }

  /// Returns whether the handler can send another message without exceeding the queue limit.
  /// Thread-safe.
  boolean isReady() {
    return queuedBytes.get() < MAX_QUEUED_BYTES;
  }

  /// Queues an encoded message, or the start of one that is continued by [#write]. Thread-safe.
  ///
  /// @throws IOException if network memory is exhausted
  void add(InputStream message) throws IOException {
    int length = message.available();
    long pendingKeyValues =
        message instanceof PartialMessage partial ? partial.pendingKeyValues() : 0;
    Optional<ChunkSizer> sizer =
        isChunkedStream && (length > SMALL_MESSAGE_BYTES || pendingKeyValues > 0)
            ? Optional.of(
                new ChunkSizer(
                    type, (long) CodedOutputStream.computeUInt32SizeNoTag(length) + length))
            : Optional.empty();
    List<Segment> buffered = new ArrayList<>();
    try {
      copy(message, length, new SegmentOutputStream(buffered, sizer));
    } catch (IOException | RuntimeException e) {
      buffered.forEach(GatewayResponseWriter::release);
      throw e;
    }
    long chunkBytes = sizer.map(chunkSizer -> chunkSizer.chunkBytes(pendingKeyValues)).orElse(0L);
    buffered.forEach(segment -> enqueue(segment.withChunkBytes(chunkBytes)));
  }

  private static void copy(InputStream message, int length, OutputStream target)
      throws IOException {
    OutputStream out =
        new BufferedOutputStream(target, MAX_LENGTH_PREFIX_BYTES + Math.min(length, SEGMENT_BYTES));
    CodedOutputStream prefix = CodedOutputStream.newInstance(out, MAX_LENGTH_PREFIX_BYTES);
    prefix.writeUInt32NoTag(length);
    prefix.flush();
    ((Drainable) message).drainTo(out);
    out.flush();
  }

  /// An output stream that copies into network buffers.
  private final class SegmentOutputStream extends OutputStream {
    private final List<Segment> buffered;
    private final Optional<ChunkSizer> sizer;

    SegmentOutputStream(List<Segment> buffered, Optional<ChunkSizer> sizer) {
      this.buffered = buffered;
      this.sizer = sizer;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      buffered.add(
          new Segment(
              exchange.copyToDirectBuffer(bytes, offset, length), length, () -> {}, () -> {}, 0));
      if (sizer.isPresent()) {
        sizer.get().count(bytes, offset, length);
      }
    }
  }

  @Override
  public void write(ByteString bytes, Runnable onConsumed, Runnable onDiscarded) {
    enqueue(new Segment(bytes.newInput(), bytes.size(), onConsumed, onDiscarded, 0));
  }

  private void enqueue(Segment segment) {
    queuedBytes.addAndGet(segment.size());
    exchange
        .loop()
        .execute(
            () -> {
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
        .execute(
            () -> {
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
      segment.onDiscarded().run();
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
  public void abort(Status status) {
    if (headersSent) {
      exchange.abort();
    } else if (!isClosed) {
      fail(status);
    }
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
    byte[] spaces = new byte[(int) Math.min(remaining, SEGMENT_BYTES)];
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
      segment.onConsumed().run();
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
