package io.kvorum.server.service.watch;

import io.kvorum.server.pipeline.StreamResetTracer;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Writes the events of large revisions to a watch call, subject to flow control, and resets the
/// call if the client is too slow. Confined to the call's event loop.
final class WatchEventWriter {
  private final CallStream stream;
  private final Runnable abortCall;
  private final SlowConsumerPolicy policy;

  // Set while a write is in progress.
  private @Nullable Future<?> deadline;
  private @Nullable Future<?> stallTimer;

  /// The thresholds for disconnecting a slow consumer.
  ///
  /// @param stallTimeout the maximum time without progress
  /// @param minBytesPerSecond the minimum average rate. A revision must be sent within its transfer
  ///   time at this rate, plus `stallTimeout`
  record SlowConsumerPolicy(Duration stallTimeout, long minBytesPerSecond) {
    static final SlowConsumerPolicy DEFAULT =
        new SlowConsumerPolicy(Duration.ofSeconds(30), 64 << 10);
  }

  /// Creates a writer for the call being opened on the current thread.
  WatchEventWriter(SlowConsumerPolicy policy) {
    this.stream = StreamResetTracer.currentStream().orElseThrow();
    this.abortCall = StreamResetTracer.resetAction();
    this.policy = policy;
  }

  /// Starts the deadline for a revision whose events total `bytes`.
  void startDeadline(long bytes) {
    Duration timeout = policy.stallTimeout().plusSeconds(bytes / policy.minBytesPerSecond());
    deadline = stream.schedule(timeout, abortCall);
  }

  /// Writes a chunk of events and runs `onWritten` when the write completes.
  void write(byte[] chunk, Runnable onWritten) {
    Future<?> timer = stream.schedule(policy.stallTimeout(), abortCall);
    stallTimer = timer;
    stream.write(
        chunk,
        () -> {
          timer.cancel(false);
          onWritten.run();
        },
        () -> {}); // the call is notified separately
  }

  /// Cancels the timeouts, once all events are written or the call has closed.
  void cancelTimeouts() {
    if (deadline != null) {
      deadline.cancel(false);
    }
    if (stallTimer != null) {
      stallTimer.cancel(false);
    }
  }
}
