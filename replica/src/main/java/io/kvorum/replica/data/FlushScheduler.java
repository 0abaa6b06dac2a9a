package io.kvorum.replica.data;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Flushes the state every `--snapshot-count` applied entries, which bounds log replay at startup
/// and allows earlier entries to be discarded.
///
/// The store also flushes automatically based on size. Every flush creates an SST file, so a
/// minimum interval applies regardless of the configured count.
public final class FlushScheduler {
  private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final long entriesPerFlush;
  private final LongSupplier appliedIndex;
  private final Runnable flush;
  private long nextFlushNanos; // written by the `clock` thread
  private volatile long durableIndex;

  /// @param entriesPerFlush the number of entries between flushes; at least 1
  /// @param appliedIndex supplies the applied index
  /// @param flush triggers an asynchronous flush
  /// @param durableIndex the index of the last entry in the durable state
  public FlushScheduler(
      long entriesPerFlush,
      LongSupplier appliedIndex,
      Runnable flush,
      long durableIndex,
      LongSupplier nanoClock) {
    this.entriesPerFlush = entriesPerFlush;
    this.appliedIndex = appliedIndex;
    this.flush = flush;
    this.durableIndex = durableIndex;
    this.nextFlushNanos = nanoClock.getAsLong();
  }

  /// Called when the state up to `index` has become durable, regardless of what triggered the
  /// flush.
  public void onStateDurable(long index) {
    durableIndex = index;
  }

  /// Starts a flush if one is due. Called a few times per second.
  public void tick(long nowNanos) {
    if (nowNanos - nextFlushNanos >= 0
        && appliedIndex.getAsLong() - durableIndex >= entriesPerFlush) {
      nextFlushNanos = nowNanos + MIN_INTERVAL_NANOS;
      flush.run();
    }
  }
}
