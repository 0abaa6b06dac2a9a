package io.kvorum.server.transport.net;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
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
  /// How long a client can hold resources without making any progress. Longer than TCP takes to
  /// recover from several losses in a row on a congested link.
  Duration STALL_TIMEOUT = Duration.ofMinutes(1);

  /// The interval at which calls are checked for progress. There is one timer per connection,
  /// because a timer per call adds measurable overhead to a put.
  Duration TICK_INTERVAL = Duration.ofSeconds(10);

  /// The context key for the stream. The transport sets it while it is starting the call.
  Context.Key<CallStream> CONTEXT_KEY = Context.key("kvorum-opening-stream");

  /// The reason the transport stopped accepting a call's messages.
  enum Rejection {
    /// The client has exceeded its memory share.
    OVER_BUDGET,
    /// The memory for an incomplete message has been given to another client.
    PREEMPTED
  }

  /// What keeps a stream's bytes from moving.
  enum Wait {
    NOTHING,
    /// The member has no memory for the rest of a large request yet.
    MEMORY,
    /// The client has sent only a part of a message.
    REST_OF_REQUEST,
    /// The client has not read everything that was sent.
    READER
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

  Wait waitingFor();

  /// Returns a number that changes whenever the client sends or reads any of the stream's bytes.
  long position();

  /// Releases the reservation for a large request before the call ends, as a long-lived one must.
  void releaseRequest();

  /// Sets the listener that fails the call when its input is rejected. It runs on the event loop,
  /// immediately if the input has already been rejected.
  default void onRejected(Consumer<Rejection> listener) {}

  /// Sets the action that runs on the event loop every [#TICK_INTERVAL], until the stream is
  /// closed.
  void onTick(Runnable action);

  /// Runs `send`, which passes the prefix of a message to gRPC.
  default void sendPrefix(Runnable send) {
    send.run();
  }

  /// Writes the next bytes of the message, without copying them until they can be sent. Runs
  /// `onWritten` once they are written to the network, or `onClosed` if the call closes first.
  /// Thread-safe.
  void write(ByteString bytes, Runnable onWritten, Runnable onClosed);

  /// Ends the stream at once and discards unsent data, in a way that clients retry. gRPC must be
  /// notified separately. Must be called on the event loop.
  ///
  /// @param status what the client receives, if it can still be reached
  void abort(Status status);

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
