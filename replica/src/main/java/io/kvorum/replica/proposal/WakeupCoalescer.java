package io.kvorum.replica.proposal;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// Coalesces log wakeups, each of which costs about as much as a proposal. All proposals that an
/// event loop submits between two I/O polls share a single wakeup.
///
/// Thread-safe.
final class WakeupCoalescer {
  /// The maximum number of proposals per wakeup.
  private static final int MAX_BATCH_SIZE = 32;

  private final Executor eventLoop;
  private final Runnable wakeup;
  private final AtomicInteger proposalCount = new AtomicInteger(); // since the last flush

  WakeupCoalescer(Executor eventLoop, Runnable wakeup) {
    this.eventLoop = eventLoop;
    this.wakeup = wakeup;
  }

  /// Records a proposal that was submitted to the log.
  void add() {
    int count = proposalCount.incrementAndGet();
    if (count == 1) {
      eventLoop.execute(this::flush); // runs after the tasks already queued
    } else if (count % MAX_BATCH_SIZE == 0) {
      wakeup.run();
    }
  }

  private void flush() {
    proposalCount.set(0);
    wakeup.run();
  }
}
