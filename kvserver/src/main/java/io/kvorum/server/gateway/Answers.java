package io.kvorum.server.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.grpc.Drainable;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.net.CallStream;
import io.kvorum.server.net.HttpAnswer;
import io.kvorum.server.net.HttpExchange;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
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

/// Writes the responses of one gateway call. Encoded messages are queued in network buffers until
/// the client has consumed the JSON of earlier ones.
///
/// Messages can be added from any thread. All other state is confined to the exchange's event loop.
final class Answers implements CallStream {
  /// The number of queued bytes at which backpressure is applied to the handler.
  private static final int MAX_WAITING_BYTES = 32 << 10;

  /// A message's memory is released in segments of this size.
  private static final int PART_BYTES = 64 << 10;

  private static final int LENGTH_BYTES = 5;

  /// An encoded message up to this size is transcoded in a single write, and therefore as a single
  /// chunk.
  private static final int SMALL_MESSAGE_BYTES = 2 << 10;

  /// Disables nginx's response buffering, so that stream messages are forwarded immediately.
  private static final HttpAnswer.Header NO_BUFFERING =
      new HttpAnswer.Header("x-accel-buffering", "no");

  private final HttpExchange exchange;
  private final boolean isStream;
  private final boolean isChunkedStream;
  private final Descriptor type;
  private final AnswerWriter writer;
  private final Runnable ready;
  private final AtomicLong waitingBytes = new AtomicLong();
  private final Queue<Part> parts = new ArrayDeque<>();
  private Optional<End> end = Optional.empty();
  private Runnable stopTicking = () -> {};
  private boolean hasBegun;
  private boolean isPadding;
  private boolean isOver;

  /// A segment of one or more encoded messages.
  ///
  /// @param taken runs when the bytes have been transcoded
  /// @param gone runs instead if the call closes first
  /// @param chunkBytes the HTTP/1.1 chunk size for the whole message, or 0 if not needed. Read only
  ///   from a message's first segment
  private record Part(InputStream bytes, int size, Runnable taken, Runnable gone, long chunkBytes) {
    Part withChunkBytes(long chunk) {
      return new Part(bytes, size, taken, gone, chunk);
    }
  }

  /// The status with which the handler closed the call.
  private record End(Status status, Runnable sent) {}

  /// @param ready runs whenever backpressure is lifted
  Answers(HttpExchange exchange, MethodDescriptor method, Runnable ready) {
    this.exchange = exchange;
    this.isStream = method.isServerStreaming();
    this.isChunkedStream = isStream && exchange.isChunked();
    this.type = method.getOutputType();
    this.writer = new AnswerWriter(type, isStream);
    this.ready = ready;
    exchange.onReady(this::send);
  }

  /// Returns whether the handler can send another message without exceeding the queue limit.
  /// Thread-safe.
  boolean isReady() {
    return waitingBytes.get() < MAX_WAITING_BYTES;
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
    List<Part> held = new ArrayList<>();
    try {
      copy(message, length, new HeldBytes(held, sizer));
    } catch (IOException | RuntimeException e) {
      held.forEach(Answers::release);
      throw e;
    }
    long chunkBytes = sizer.map(counted -> counted.chunkBytes(pendingKeyValues)).orElse(0L);
    held.forEach(part -> put(part.withChunkBytes(chunkBytes)));
  }

  private static void copy(InputStream message, int length, OutputStream target)
      throws IOException {
    OutputStream out =
        new BufferedOutputStream(target, LENGTH_BYTES + Math.min(length, PART_BYTES));
    CodedOutputStream prefix = CodedOutputStream.newInstance(out, LENGTH_BYTES);
    prefix.writeUInt32NoTag(length);
    prefix.flush();
    ((Drainable) message).drainTo(out);
    out.flush();
  }

  /// An output stream that copies into network buffers.
  private final class HeldBytes extends OutputStream {
    private final List<Part> held;
    private final Optional<ChunkSizer> sizer;

    HeldBytes(List<Part> held, Optional<ChunkSizer> sizer) {
      this.held = held;
      this.sizer = sizer;
    }

    @Override
    public void write(int single) throws IOException {
      write(new byte[] {(byte) single}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      held.add(new Part(exchange.hold(bytes, from, length), length, () -> {}, () -> {}, 0));
      if (sizer.isPresent()) {
        sizer.get().count(bytes, from, length);
      }
    }
  }

  @Override
  public void write(byte[] bytes, Runnable taken, Runnable gone) {
    put(new Part(new ByteArrayInputStream(bytes), bytes.length, taken, gone, 0));
  }

  private void put(Part part) {
    waitingBytes.addAndGet(part.size());
    exchange
        .loop()
        .execute(
            () -> {
              parts.add(part);
              if (isOver) {
                drop();
              } else {
                send();
              }
            });
  }

  /// Closes the call after the queued messages have been written, then runs `sent`. Thread-safe.
  void end(Status status, Runnable sent) {
    exchange
        .loop()
        .execute(
            () -> {
              end = end.or(() -> Optional.of(new End(status, sent)));
              send();
            });
  }

  /// Fails the call immediately.
  void fail(Status status) {
    drop();
    finish(status);
  }

  /// Discards queued messages because the call has closed.
  void drop() {
    isOver = true;
    stopTicking.run();
    while (!parts.isEmpty()) {
      Part part = parts.remove();
      release(part);
      part.gone().run();
    }
  }

  private static void release(Part part) {
    try {
      part.bytes().close();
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
    long millis = TICK.toMillis();
    Future<?> ticks =
        exchange.loop().scheduleWithFixedDelay(action, millis, millis, TimeUnit.MILLISECONDS);
    stopTicking = () -> ticks.cancel(false);
  }

  @Override
  public void reset() {
    exchange.loop().execute(exchange::cut);
  }

  @Override
  public Future<?> after(Duration delay, Runnable action) {
    return exchange.loop().schedule(action, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /// Writes queued data while the connection is writable.
  private void send() {
    while (!isOver && hasUnsent() && (!hasBegun || exchange.isReady())) {
      try {
        if (isPadding) {
          pad();
        } else {
          sendFrom(parts.element());
        }
      } catch (IOException e) {
        throw new UncheckedIOException("unexpected I/O error transcoding a message", e);
      }
    }
    if (!isOver && !hasUnsent() && end.isPresent()) {
      isOver = true;
      stopTicking.run();
      finish(end.get().status());
      end.get().sent().run();
    }
  }

  private boolean hasUnsent() {
    return isPadding || !parts.isEmpty();
  }

  /// Pads an oversized chunk with spaces and a final newline.
  private void pad() {
    long remaining = exchange.remainingChunkBytes();
    byte[] spaces = new byte[(int) Math.min(remaining, PART_BYTES)];
    Arrays.fill(spaces, (byte) ' ');
    if (spaces.length == remaining) {
      spaces[spaces.length - 1] = '\n';
      isPadding = false;
    }
    exchange.write(ByteString.copyFrom(spaces));
  }

  private void sendFrom(Part part) throws IOException {
    if (part.chunkBytes() > 0 && writer.isBetweenAnswers()) {
      begin();
      exchange.beginChunk(part.chunkBytes());
    }
    ByteString json = writer.convert(part.bytes());
    isPadding = writer.isBetweenAnswers() && exchange.remainingChunkBytes() > json.size();
    write(isPadding ? json.substring(0, json.size() - 1) : json); // the newline follows the padding
    if (part.bytes().available() == 0) {
      parts.remove();
      release(part);
      long waited = waitingBytes.getAndAdd(-part.size());
      part.taken().run();
      if (waited >= MAX_WAITING_BYTES && waited - part.size() < MAX_WAITING_BYTES) {
        ready.run();
      }
    }
  }

  private void write(ByteString json) {
    if (!hasBegun && !isStream && writer.isBetweenAnswers()) {
      hasBegun = true;
      exchange.send(HttpAnswer.json(200, json));
    } else if (!json.isEmpty()) {
      begin();
      exchange.write(json);
    }
  }

  /// Headers are deferred until the first message, because an earlier error changes the HTTP
  /// status.
  private void begin() {
    if (!hasBegun) {
      hasBegun = true;
      exchange.begin(
          200, isStream ? List.of(HttpAnswer.JSON, NO_BUFFERING) : List.of(HttpAnswer.JSON));
    }
  }

  private void finish(Status status) {
    if (!writer.isBetweenAnswers() || isPadding) {
      exchange.cut();
    } else if (hasBegun) {
      if (!status.isOk() && isStream) {
        exchange.write(GatewayErrors.lastLine(status));
      }
      exchange.end();
    } else if (status.isOk()) {
      exchange.send(new HttpAnswer(200, List.of(), ByteString.EMPTY)); // an empty stream
    } else {
      exchange.send(
          GatewayErrors.answer(
              status,
              isStream ? GatewayErrors.lastLine(status) : GatewayErrors.wholeAnswer(status)));
    }
  }
}
