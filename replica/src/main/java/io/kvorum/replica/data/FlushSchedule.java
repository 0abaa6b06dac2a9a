package io.kvorum.replica.data;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Makes the state durable after every so many applied entries (`--snapshot-count`). A start then
/// replays few entries, and the log before them can be dropped.
///
/// The store also does this by itself after a number of bytes. Each time creates a file, so there
/// is a shortest interval, however few entries are configured.
public final class FlushSchedule {
  private static final long SHORTEST_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final long entries;
  private final LongSupplier applied;
  private final Runnable flush;
  private long nextNanos; // written by the thread `clock`
  private volatile long durable;

  /// @param entries the number of entries, at least 1
  /// @param applied returns the index of the newest entry that the state contains
  /// @param flush makes the state durable soon
  /// @param durable the index of the newest entry that the durable state contains
  public FlushSchedule(
      long entries, LongSupplier applied, Runnable flush, long durable, LongSupplier nanoClock) {
    this.entries = entries;
    this.applied = applied;
    this.flush = flush;
    this.durable = durable;
    this.nextNanos = nanoClock.getAsLong();
  }

  /// Records that the state up to `index` is durable, whatever the reason was.
  public void stateDurable(long index) {
    durable = index;
  }

  /// Starts a flush if one is due. Called a few times per second.
  public void tick(long nowNanos) {
    if (nowNanos - nextNanos >= 0 && applied.getAsLong() - durable >= entries) {
      nextNanos = nowNanos + SHORTEST_INTERVAL_NANOS;
      flush.run();
    }
  }
}
