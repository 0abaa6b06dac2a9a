package io.kvorum.replica.data;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Flushes the state every `--snapshot-count` applied entries, which bounds log replay at startup
/// and allows earlier entries to be discarded.
///
/// The store also flushes automatically based on size. Every flush creates an SST file, so a
/// minimum interval applies regardless of the configured count.
public final class FlushSchedule {
  private static final long SHORTEST_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final long entries;
  private final LongSupplier applied;
  private final Runnable flush;
  private long nextNanos; // written by the `clock` thread
  private volatile long durable;

  /// @param entries the number of entries between flushes; at least 1
  /// @param applied supplies the applied index
  /// @param flush triggers an asynchronous flush
  /// @param durable the index of the last entry in the durable state
  public FlushSchedule(
      long entries, LongSupplier applied, Runnable flush, long durable, LongSupplier nanoClock) {
    this.entries = entries;
    this.applied = applied;
    this.flush = flush;
    this.durable = durable;
    this.nextNanos = nanoClock.getAsLong();
  }

  /// Called when the state up to `index` has become durable, regardless of what triggered the
  /// flush.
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
