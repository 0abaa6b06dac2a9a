package io.kvorum.replica.proposal;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// Collects the proposals that one event loop makes before it looks at its sockets again, and wakes
/// the log once for all of them. Waking the log costs the event loop as much as making a proposal.
/// With 256 concurrent puts, one wake-up per proposal took a fifth of the loop's time.
///
/// Safe for any thread.
final class ProposalBurst {
  /// The log is woken at the latest after this many proposals, which is after about 0.2 ms.
  private static final int MOST = 32;

  private final Executor loop;
  private final Runnable wake;
  private final AtomicInteger proposed = new AtomicInteger(); // since the last call of end()

  ProposalBurst(Executor loop, Runnable wake) {
    this.loop = loop;
    this.wake = wake;
  }

  /// Counts a proposal that the log has received.
  void add() {
    int many = proposed.incrementAndGet();
    if (many == 1) {
      loop.execute(this::end); // after the tasks that the loop already has
    } else if (many % MOST == 0) {
      wake.run();
    }
  }

  private void end() {
    proposed.set(0);
    wake.run();
  }
}
