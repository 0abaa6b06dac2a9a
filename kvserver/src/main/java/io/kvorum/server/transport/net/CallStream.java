package io.kvorum.server.transport.net;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Status;
import io.kvorum.server.response.ResponseStream;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/// The stream of a call that has arrived over the network, with what gRPC's API does not tell: the
/// memory of its requests, its progress, and its connection's time slices.
public abstract class CallStream extends ResponseStream {
  /// How long a client can hold resources without making any progress. Longer than TCP takes to
  /// recover from several losses in a row on a congested link.
  public static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

  /// The interval at which calls are checked for progress. There is one timer per connection,
  /// because a timer per call adds measurable overhead to a put.
  public static final Duration TICK_INTERVAL = Duration.ofSeconds(10);

  /// The reason the transport stopped accepting a call's messages.
  public enum Rejection {
    /// The client has exceeded its memory share.
    OVER_BUDGET,
    /// The memory for an incomplete message has been given to another client.
    PREEMPTED
  }

  /// What keeps a stream's bytes from moving.
  public enum Wait {
    NOTHING,
    /// The member has no memory for the rest of a large request yet.
    MEMORY,
    /// The client has sent only a part of a message.
    REST_OF_REQUEST,
    /// The client has not read everything that was sent.
    READER
  }

  /// Returns the stream of the current call, which must not be an in-process one.
  public static CallStream ofCurrentCall() {
    return (CallStream) ResponseStream.current();
  }

  public abstract Wait waitingFor();

  /// Returns a number that changes whenever the client sends or reads any of the stream's bytes.
  public abstract long position();

  /// Releases the reservation for a large request before the call ends, as a long-lived one must.
  public abstract void releaseRequest();

  /// Sets the listener that fails the call when its input is rejected. It runs on the event loop,
  /// immediately if the input has already been rejected.
  public void onRejected(Consumer<Rejection> listener) {}

  /// Sets the action that runs on the event loop every [#TICK_INTERVAL], until the stream is
  /// closed.
  public abstract void onTick(Runnable action);

  /// Sends a status on a stream that gRPC is about to reset, unless data is still queued. A proxy
  /// would report the bare reset as a failure of the server.
  public void sendStatusBeforeReset(Status status) {}

  /// Runs `task` on the event loop in the connection's next turn, and charges its running time to
  /// the connection, like that of a read. The task is dropped if the connection has been closed.
  /// Must be called on the event loop.
  public abstract void defer(Runnable task);

  /// Schedules `action` on the event loop after a delay.
  @CanIgnoreReturnValue
  public abstract Future<?> schedule(Duration delay, Runnable action);
}
