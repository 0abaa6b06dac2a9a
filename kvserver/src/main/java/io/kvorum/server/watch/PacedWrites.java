package io.kvorum.server.watch;

import io.kvorum.server.net.CallStream;
import io.kvorum.server.rpc.CallResets;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Writes the events of large revisions to a watch call, subject to flow control, and resets the
/// call if the client is too slow. Confined to the call's event loop.
final class PacedWrites {
  private final CallStream body;
  private final Runnable cutOff;
  private final Patience patience;

  // Set while a write is in progress.
  private @Nullable Future<?> deadline;
  private @Nullable Future<?> nextTaken;

  /// The thresholds for disconnecting a slow consumer.
  ///
  /// @param pause the maximum time without progress
  /// @param minBytesPerSecond the minimum average rate. A revision must be sent within its transfer
  ///   time at this rate, plus `pause`
  record Patience(Duration pause, long minBytesPerSecond) {
    static final Patience USUAL = new Patience(Duration.ofSeconds(30), 64 << 10);
  }

  /// Creates a writer for the call being opened on the current thread.
  PacedWrites(Patience patience) {
    this.body = CallResets.streamOfCurrentCall().orElseThrow();
    this.cutOff = CallResets.cutOffOfCurrentCall();
    this.patience = patience;
  }

  /// Starts the deadline for a revision whose events total `bytes`.
  void begin(long bytes) {
    Duration longest = patience.pause().plusSeconds(bytes / patience.minBytesPerSecond());
    deadline = body.after(longest, cutOff);
  }

  /// Writes the next events and runs `taken` when the write completes.
  void write(byte[] some, Runnable taken) {
    Future<?> limit = body.after(patience.pause(), cutOff);
    nextTaken = limit;
    body.write(
        some,
        () -> {
          limit.cancel(false);
          taken.run();
        },
        () -> {}); // the call is notified separately
  }

  /// Cancels the timeouts, once all events are written or the call has closed.
  void end() {
    if (deadline != null) {
      deadline.cancel(false);
    }
    if (nextTaken != null) {
      nextTaken.cancel(false);
    }
  }
}
