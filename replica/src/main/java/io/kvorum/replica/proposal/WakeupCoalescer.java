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

  private final Executor loop;
  private final Runnable wake;
  private final AtomicInteger proposed = new AtomicInteger(); // since the last flush

  WakeupCoalescer(Executor loop, Runnable wake) {
    this.loop = loop;
    this.wake = wake;
  }

  /// Records a proposal that was submitted to the log.
  void add() {
    int count = proposed.incrementAndGet();
    if (count == 1) {
      loop.execute(this::flush); // runs after the tasks already queued
    } else if (count % MAX_BATCH_SIZE == 0) {
      wake.run();
    }
  }

  private void flush() {
    proposed.set(0);
    wake.run();
  }
}
