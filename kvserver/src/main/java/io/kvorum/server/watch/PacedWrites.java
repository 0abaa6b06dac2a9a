package io.kvorum.server.watch;

import io.kvorum.server.net.CallStream;
import io.kvorum.server.rpc.CallResets;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Writes the events of large revisions to one watch call, as fast as the client takes them. If the
/// client is too slow, the call is reset. Owned by the event loop of the call.
final class PacedWrites {
  private final CallStream body;
  private final Runnable cutOff;
  private final Patience patience;

  // Set while something is being written.
  private @Nullable Future<?> deadline;
  private @Nullable Future<?> nextTaken;

  /// How slow a client may be.
  ///
  /// @param pause the longest time in which the client may take nothing
  /// @param minBytesPerSecond the lowest average rate. A revision may take as long as its events
  ///   need at this rate, and one pause more
  record Patience(Duration pause, long minBytesPerSecond) {
    static final Patience USUAL = new Patience(Duration.ofSeconds(30), 64 << 10);
  }

  /// Writes to the call that the current thread is opening.
  PacedWrites(Patience patience) {
    this.body = CallResets.streamOfCurrentCall().orElseThrow();
    this.cutOff = CallResets.cutOffOfCurrentCall();
    this.patience = patience;
  }

  /// Starts the time limit for a revision whose events have `bytes` in all.
  void begin(long bytes) {
    Duration longest = patience.pause().plusSeconds(bytes / patience.minBytesPerSecond());
    deadline = body.after(longest, cutOff);
  }

  /// Writes the next events and runs `taken` when the client has taken them.
  void write(byte[] some, Runnable taken) {
    Future<?> limit = body.after(patience.pause(), cutOff);
    nextTaken = limit;
    body.write(
        some,
        () -> {
          limit.cancel(false);
          taken.run();
        },
        () -> {}); // nothing to do: the call is notified, too
  }

  /// Cancels the time limits, because everything is written or the call has ended.
  void end() {
    if (deadline != null) {
      deadline.cancel(false);
    }
    if (nextTaken != null) {
      nextTaken.cancel(false);
    }
  }
}
