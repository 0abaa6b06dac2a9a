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

/// What one call answers. The encoded messages wait in network memory until the client has read the
/// JSON of those before them.
///
/// Messages may come from any thread. Everything else belongs to the event loop of the exchange.
final class Answers implements CallStream {
  /// Bytes that may wait before the handler has to pause.
  private static final int MAX_WAITING_BYTES = 32 << 10;

  /// The memory of a message is released in parts of this size.
  private static final int PART_BYTES = 64 << 10;

  private static final int LENGTH_BYTES = 5;

  /// The JSON of an encoded message up to this size is written as one piece, and so as one chunk.
  private static final int SMALL_MESSAGE_BYTES = 2 << 10;

  /// Tells nginx to forward each message of a stream at once.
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

  /// Some bytes of a message, or of several.
  ///
  /// @param taken runs when the bytes are converted
  /// @param gone runs instead if the call ends before
  /// @param chunkBytes the size of the HTTP/1.1 chunk for the whole message, or 0 if none is
  ///   needed. It is read only from the first part of a message
  private record Part(InputStream bytes, int size, Runnable taken, Runnable gone, long chunkBytes) {
    Part withChunkBytes(long chunk) {
      return new Part(bytes, size, taken, gone, chunk);
    }
  }

  /// How the handler has ended the call.
  private record End(Status status, Runnable sent) {}

  /// @param ready runs each time the handler may go on after a pause
  Answers(HttpExchange exchange, MethodDescriptor method, Runnable ready) {
    this.exchange = exchange;
    this.isStream = method.isServerStreaming();
    this.isChunkedStream = isStream && exchange.isChunked();
    this.type = method.getOutputType();
    this.writer = new AnswerWriter(type, isStream);
    this.ready = ready;
    exchange.onReady(this::send);
  }

  /// Whether the handler may send another message without a pause. Safe for any thread.
  boolean isReady() {
    return waitingBytes.get() < MAX_WAITING_BYTES;
  }

  /// Adds an encoded message, or the beginning of one that [#write] continues. Safe for any thread.
  ///
  /// @throws IOException if there is no network memory left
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

  /// Copies what is written to it into network memory.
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

  /// Ends the call after the messages that wait, and then runs `sent`. Safe for any thread.
  void end(Status status, Runnable sent) {
    exchange
        .loop()
        .execute(
            () -> {
              end = end.or(() -> Optional.of(new End(status, sent)));
              send();
            });
  }

  /// Ends the call at once, with an error.
  void fail(Status status) {
    drop();
    finish(status);
  }

  /// Drops what waits, because the call has ended.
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
      throw new UncheckedIOException("memory is released without I/O", e);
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

  /// Sends as much as the client takes now.
  private void send() {
    while (!isOver && hasUnsent() && (!hasBegun || exchange.isReady())) {
      try {
        if (isPadding) {
          pad();
        } else {
          sendFrom(parts.element());
        }
      } catch (IOException e) {
        throw new UncheckedIOException("messages are converted in memory", e);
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

  /// Fills a chunk that is larger than its message with spaces, and then ends the line.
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

  /// Sends the headers with the first message, because an error before it has another status.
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
      exchange.send(new HttpAnswer(200, List.of(), ByteString.EMPTY)); // a stream of no messages
    } else {
      exchange.send(
          GatewayErrors.answer(
              status,
              isStream ? GatewayErrors.lastLine(status) : GatewayErrors.wholeAnswer(status)));
    }
  }
}
