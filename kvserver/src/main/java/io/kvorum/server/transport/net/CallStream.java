package io.kvorum.server.transport.net;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.server.pipeline.admission.CallAccount;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/// A call's transport stream, for features that gRPC's API lacks: memory accounting, resets, and
/// chunked writes of a large message.
///
/// gRPC only accepts complete messages and buffers whatever the client has not read. For a large
/// message, it is therefore given only the length and a prefix. The rest is written here, subject
/// to flow control, and nothing else may be sent on the call in the meantime.
public interface CallStream {
  /// The interval at which call deadlines are checked. There is one timer per connection, because a
  /// timer per call adds measurable overhead to a put.
  Duration TICK_INTERVAL = Duration.ofSeconds(10);

  /// A call is aborted if the client stalls it for this many ticks (30 to 40 s).
  int DEADLINE_TICKS = 4;

  /// The context key for the stream. The transport sets it while it is starting the call.
  Context.Key<CallStream> CONTEXT_KEY = Context.key("kvorum-opening-stream");

  /// The reason the transport stopped accepting a call's messages.
  enum Rejection {
    /// The client has exceeded its memory share.
    OVER_BUDGET,
    /// A message was not fully received within [#DEADLINE_TICKS].
    TIMED_OUT
  }

  /// An encoded message that may contain only a prefix, with the rest sent through [#write]. Such
  /// messages in a response stream must implement this interface, so that the JSON gateway can
  /// bound their size in advance.
  interface PartialMessage {
    /// Returns an upper bound on the number of key-values in the remaining bytes.
    long pendingKeyValues();
  }

  /// Returns the stream for the call that is being started, if its transport provides one.
  static Optional<CallStream> current() {
    return Optional.ofNullable(CONTEXT_KEY.get());
  }

  /// Returns the account that the call is charged to.
  CallAccount account();

  /// Returns how long the first request waited in the client behind those of other calls.
  default long queuedNanos() {
    return 0;
  }

  /// Sets the listener that fails the call when its input is rejected. It runs on the event loop,
  /// immediately if the input has already been rejected.
  default void onRejected(Consumer<Rejection> listener) {}

  /// Sets the action that runs on the event loop every [#TICK_INTERVAL], until the stream is
  /// closed.
  void onTick(Runnable action);

  /// Writes the next bytes of the message. Runs `onWritten` once they are written to the network,
  /// or `onClosed` if the call closes first. Thread-safe.
  void write(byte[] bytes, Runnable onWritten, Runnable onClosed);

  /// Resets the stream and discards unsent data. Clients treat this as a broken connection and
  /// retry. gRPC must be notified separately.
  void reset();

  /// Sends a status on a stream that gRPC is about to reset, unless data is still queued. A proxy
  /// would report the bare reset as a failure of the server.
  default void sendStatusBeforeReset(Status status) {}

  /// Runs `task` on the event loop in the connection's next turn, and charges its running time to
  /// the connection, like that of a read. The task is dropped if the connection has been closed.
  /// Must be called on the event loop.
  void defer(Runnable task);

  /// Schedules `action` on the event loop after a delay.
  @CanIgnoreReturnValue
  Future<?> schedule(Duration delay, Runnable action);
}
