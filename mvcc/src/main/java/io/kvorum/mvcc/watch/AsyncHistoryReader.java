package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.HistorySlice;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.Revision;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Loads history slices on worker threads for the unsynced watchers of all event loops.
///
/// Writes take priority. If an event loop is slow to pick up a slice, the machine is busy, so the
/// next read backs off for a multiple of that lag. The backoff ends early once the store has
/// written enough new revisions: half the size of the last slice for a single reader, and fewer
/// with more readers. Backoff therefore never prevents a reader from catching up.
///
/// Store failures propagate to the workers' uncaught exception handler, which stops the member.
final class AsyncHistoryReader {
  /// The backoff as a multiple of the event loop lag.
  private static final int BACKOFF_MULTIPLIER = 16;

  /// Caps the backoff. The lag can be caused by the watchers themselves, which must not throttle
  /// their own progress.
  private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  /// How often a reader polls the current revision while backing off.
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final HistorySource historySource;
  private final WatchLimits.Slice limits;
  private final Executor workers;
  private final LongSupplier nanoClock;
  private volatile SliceStats lastStats = new SliceStats(0, 0, 0);
  private volatile boolean closed;

  /// Statistics for the last slice passed to an event loop, including the loop's lag in picking it
  /// up.
  ///
  /// @param currentRevision the current revision when the slice was read
  private record SliceStats(int revisions, long currentRevision, long lagNanos) {}

  sealed interface ReadResult {
    record Read(EncodedSlice slice) implements ReadResult {}

    /// The requested revision has been compacted.
    record Compacted(long compactedRevision) implements ReadResult {}

    private int revisions() {
      return this instanceof Read(EncodedSlice slice) ? slice.blocks().size() : 0;
    }
  }

  AsyncHistoryReader(
      HistorySource historySource,
      WatchLimits.Slice limits,
      Executor workers,
      LongSupplier nanoClock) {
    this.historySource = historySource;
    this.limits = limits;
    this.workers = workers;
    this.nanoClock = nanoClock;
  }

  HistorySource source() {
    return historySource;
  }

  long currentRevision() {
    return historySource.currentRevision();
  }

  /// Reads a slice starting at `fromRevision` and passes it to `callback` on the event loop.
  ///
  /// @param readers the number of groups on this loop that need a read, including this one
  void read(
      RangeSet keys, long fromRevision, int readers, Executor loop, Consumer<ReadResult> callback) {
    workers.execute(() -> {
      backOff(readers);
      if (!closed) {
        long currentRevision = historySource.currentRevision();
        ReadResult readResult = read(keys, fromRevision);
        long submittedNanos = nanoClock.getAsLong();
        loop.execute(() -> {
          long lagNanos = nanoClock.getAsLong() - submittedNanos;
          lastStats = new SliceStats(readResult.revisions(), currentRevision, lagNanos);
          callback.accept(readResult);
        });
      }
    });
  }

  private void backOff(int readers) {
    SliceStats stats = lastStats;
    long resumeRevision = stats.currentRevision() + stats.revisions() / (1 + readers);
    long backoffNanos = Math.min(BACKOFF_MULTIPLIER * stats.lagNanos(), MAX_BACKOFF_NANOS);
    long lastPollNanos = nanoClock.getAsLong() + backoffNanos - POLL_INTERVAL_NANOS;
    while (historySource.currentRevision() < resumeRevision
        && nanoClock.getAsLong() <= lastPollNanos
        && !closed) {
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
    }
  }

  private ReadResult read(RangeSet keys, long fromRevision) {
    return switch (historySource.read(keys, fromRevision, limits.maxEvents(), limits.maxBytes())) {
      case HistorySource.ReadResult.Read(HistorySlice slice) ->
          new ReadResult.Read(EncodedSlice.of(keys, fromRevision, slice));
      case HistorySource.ReadResult.Compacted(long compactedRevision) ->
          new ReadResult.Compacted(compactedRevision);
    };
  }

  /// Feeds every event in the revision to `pass`, then invokes `callback` on the event loop with
  /// the compacted revision if the revision has been compacted, or empty otherwise.
  void runSizingPass(SizingPass pass, Executor loop, Consumer<OptionalLong> callback) {
    workers.execute(() -> {
      if (!closed) {
        OptionalLong compactedRevision =
            historySource.forEachEvent(
                new Revision(pass.revision(), 0),
                pass.revision(),
                pass.prevKvMode(),
                event -> {
                  pass.add(EncodedEvent.of(event.change().get()));
                  return !closed;
                });
        if (!closed) {
          loop.execute(() -> callback.accept(compactedRevision));
        }
      }
    });
  }

  /// Stops all reads. Once the in-flight reads have finished, this reader holds no references to
  /// the store's data.
  void close() {
    closed = true;
  }
}
