package io.kvorum.server.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.grpc.Drainable;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.transport.CallStream;
import io.kvorum.server.transport.HttpAnswer;
import io.kvorum.server.transport.HttpExchange;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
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

  private final HttpExchange exchange;
  private final boolean isStream;
  private final AnswerWriter writer;
  private final Runnable ready;
  private final AtomicLong waitingBytes = new AtomicLong();
  private final Queue<Part> parts = new ArrayDeque<>();
  private Optional<End> end = Optional.empty();
  private Runnable stopTicking = () -> {};
  private boolean hasBegun;
  private boolean isOver;

  /// Some bytes of a message, or of several.
  ///
  /// @param taken runs when the bytes are converted
  /// @param gone runs instead if the call ends before
  private record Part(InputStream bytes, int size, Runnable taken, Runnable gone) {}

  /// How the handler has ended the call.
  private record End(Status status, Runnable sent) {}

  /// @param ready runs each time the handler may go on after a pause
  Answers(HttpExchange exchange, MethodDescriptor method, Runnable ready) {
    this.exchange = exchange;
    this.isStream = method.isServerStreaming();
    this.writer = new AnswerWriter(method.getOutputType(), isStream);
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
    OutputStream out =
        new BufferedOutputStream(new HeldBytes(), LENGTH_BYTES + Math.min(length, PART_BYTES));
    CodedOutputStream prefix = CodedOutputStream.newInstance(out, LENGTH_BYTES);
    prefix.writeUInt32NoTag(length);
    prefix.flush();
    int _ = ((Drainable) message).drainTo(out);
    out.flush();
  }

  /// Copies what is written to it into network memory.
  private final class HeldBytes extends OutputStream {
    @Override
    public void write(int single) throws IOException {
      write(new byte[] {(byte) single}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      put(new Part(exchange.hold(bytes, from, length), length, () -> {}, () -> {}));
    }
  }

  @Override
  public void write(byte[] bytes, Runnable taken, Runnable gone) {
    put(new Part(new ByteArrayInputStream(bytes), bytes.length, taken, gone));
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
    while (!isOver && !parts.isEmpty() && (!hasBegun || exchange.isReady())) {
      try {
        sendFrom(parts.element());
      } catch (IOException e) {
        throw new UncheckedIOException("messages are converted in memory", e);
      }
    }
    if (!isOver && parts.isEmpty() && end.isPresent()) {
      isOver = true;
      stopTicking.run();
      finish(end.get().status());
      end.get().sent().run();
    }
  }

  private void sendFrom(Part part) throws IOException {
    write(writer.convert(part.bytes()));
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
      if (!hasBegun) { // an error before the first message has another status
        hasBegun = true;
        exchange.begin(200, List.of(HttpAnswer.JSON));
      }
      exchange.write(json);
    }
  }

  private void finish(Status status) {
    if (!writer.isBetweenAnswers()) {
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
