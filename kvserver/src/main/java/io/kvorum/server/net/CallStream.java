package io.kvorum.server.net;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Context;
import io.kvorum.server.admission.CallAccount;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/// The transport stream of one call, for what gRPC's own API does not offer: memory accounting,
/// resets, and writing a large message in chunks.
///
/// gRPC accepts a message only as a whole, and buffers what the client has not read yet. For a
/// large message it therefore gets only the length and the first bytes. The rest is written here,
/// as fast as the client reads it, and nothing else may be sent on the call in the meantime.
public interface CallStream {
  /// The interval at which the deadlines of calls are checked. One timer per connection does that,
  /// because a timer per call would cost 2% of a put.
  Duration TICK = Duration.ofSeconds(10);

  /// A client that stalls a call for this many ticks, or 30 to 40 s, loses it.
  int DEADLINE_TICKS = 4;

  /// The stream of the call that is being opened. A transport sets it in the context in which it
  /// opens a call.
  Context.Key<CallStream> OPENING = Context.key("kvorum-opening-stream");

  /// Why the transport has stopped accepting the messages of a call.
  enum Rejection {
    /// The client is over its share of the member's memory.
    OVER_BUDGET,
    /// A message was not completed within [#DEADLINE_TICKS].
    TIMED_OUT
  }

  /// An encoded message that may hold only its first bytes, with the rest to follow through
  /// [#write]. Such a message in a response stream must implement this, so that the JSON gateway
  /// can bound its size in advance.
  interface PartialMessage {
    /// The maximum number of key-values in the bytes that follow.
    long pendingKeyValues();
  }

  /// Returns the stream of the call that is being opened, if its transport provides one.
  static Optional<CallStream> ofOpeningCall() {
    return Optional.ofNullable(OPENING.get());
  }

  /// The account that pays for the call.
  CallAccount account();

  /// Sets the listener that fails the call when its input is rejected. It runs on the event loop,
  /// at once if that has already happened.
  default void onRejected(Consumer<Rejection> listener) {}

  /// Sets the action that runs on the event loop every [#TICK], until the stream is closed.
  void onTick(Runnable action);

  /// Writes the next bytes of the message. Runs `taken` once the network has them, or `gone` if the
  /// call ends before. Safe for any thread.
  void write(byte[] bytes, Runnable taken, Runnable gone);

  /// Resets the stream, and drops what it has not sent. Clients take this for a broken connection
  /// and try again. gRPC must be told separately.
  void reset();

  /// Runs `action` on the event loop after the delay, unless it is cancelled.
  @CanIgnoreReturnValue
  Future<?> after(Duration delay, Runnable action);
}
