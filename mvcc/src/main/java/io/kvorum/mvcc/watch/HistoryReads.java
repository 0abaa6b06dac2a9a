package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.RevisionCursor.Previous;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Loads history slices on worker threads for the unsynced watchers of all event loops.
///
/// Writes take priority. Event loop lag in picking up a slice indicates that the machine is busy,
/// so the next read backs off for a multiple of that lag. The backoff ends early once the store has
/// written enough new revisions: half the size of the last slice for a single reader, and fewer
/// with more readers. Backoff therefore never prevents a reader from catching up.
///
/// Store failures propagate to the workers' uncaught exception handler, which stops the member.
final class HistoryReads {
  /// The backoff as a multiple of the event loop lag.
  private static final int COURTESY = 16;

  /// Caps the backoff. The lag can be caused by the watchers themselves, which must not throttle
  /// their own progress.
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  /// How often a reader polls the current revision while backing off.
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final History history;
  private final WatchLimits.Slice limits;
  private final Executor workers;
  private final LongSupplier nanoClock;
  private final Set<LargeEvents> open = ConcurrentHashMap.newKeySet();
  private volatile LastSlice last = new LastSlice(0, 0, 0);
  private volatile boolean closed;

  /// Statistics for the last slice passed to an event loop, including the loop's lag in picking it
  /// up.
  ///
  /// @param head the current revision when the slice was read
  private record LastSlice(int revisions, long head, long lateNanos) {}

  sealed interface Slice {
    /// Consecutive revisions starting with the requested one, or a single placeholder for an
    /// oversized revision.
    record Read(List<RevisionBlock> blocks) implements Slice {}

    /// The requested revision has been compacted.
    record Overtaken(long compacted) implements Slice {}

    private int revisions() {
      return this instanceof Read(List<RevisionBlock> blocks) ? blocks.size() : 0;
    }
  }

  HistoryReads(
      History history, WatchLimits.Slice limits, Executor workers, LongSupplier nanoClock) {
    this.history = history;
    this.limits = limits;
    this.workers = workers;
    this.nanoClock = nanoClock;
  }

  long head() {
    return history.head();
  }

  /// Reads a slice starting at `from` and passes it to `reader` on the event loop.
  ///
  /// @param readers the number of groups on this loop that need a read, including this one
  void read(long from, int readers, Executor loop, Consumer<Slice> reader) {
    workers.execute(
        () -> {
          giveWay(readers);
          if (!closed) {
            long head = history.head();
            Slice slice = read(from);
            long handedNanos = nanoClock.getAsLong();
            loop.execute(
                () -> {
                  long lateNanos = nanoClock.getAsLong() - handedNanos;
                  last = new LastSlice(slice.revisions(), head, lateNanos);
                  reader.accept(slice);
                });
          }
        });
  }

  private void giveWay(int readers) {
    LastSlice before = last;
    long enough = before.head() + before.revisions() / (1 + readers);
    long waitNanos = Math.min(COURTESY * before.lateNanos(), MAX_WAIT_NANOS);
    long lastLookNanos = nanoClock.getAsLong() + waitNanos - LOOK_NANOS;
    while (history.head() < enough && nanoClock.getAsLong() <= lastLookNanos && !closed) {
      LockSupport.parkNanos(LOOK_NANOS);
    }
  }

  private Slice read(long from) {
    return switch (history.read(from, limits.events(), limits.bytes())) {
      case History.Slice.Read(List<ChangeSet> changes) when changes.isEmpty() ->
          new Slice.Read(List.of(RevisionBlock.tooLarge(from)));
      case History.Slice.Read(List<ChangeSet> changes) -> {
        Invariant.check(
            changes.getFirst().revision() == from,
            "a read of history from %d returned %d other revisions",
            from,
            changes.size());
        yield new Slice.Read(changes.stream().map(RevisionBlock::of).toList());
      }
      case History.Slice.Compacted(long compacted) -> new Slice.Overtaken(compacted);
    };
  }

  /// Feeds every event in the revision to `survey`, then invokes `reader` on the event loop with
  /// the compacted revision if the revision has been compacted, or empty otherwise.
  void pass(Survey survey, Executor loop, Consumer<OptionalLong> reader) {
    workers.execute(
        () -> {
          switch (history.open(survey.revision(), survey.previous())) {
            case History.Opened.Changes(var next, var close) -> {
              for (Optional<Change> change = next.get();
                  change.isPresent() && !closed;
                  change = next.get()) {
                survey.add(WatchEvent.of(change.get()));
              }
              close.run();
              hand(OptionalLong.empty(), loop, reader);
            }
            case History.Opened.Compacted(long compacted) ->
                hand(OptionalLong.of(compacted), loop, reader);
          }
        });
  }

  private <T> void hand(T result, Executor loop, Consumer<T> reader) {
    if (!closed) {
      loop.execute(() -> reader.accept(result));
    }
  }

  /// The result of opening a watcher's events for streaming.
  sealed interface Opening {
    record Opened(LargeEvents events) implements Opening {}

    /// The revision has been compacted.
    record Overtaken(long compacted) implements Opening {}
  }

  /// Opens a watcher's events for streaming when they are too large to buffer. Passes them to
  /// `reader` on the event loop, and invokes `ended` once they are closed.
  ///
  /// @param pieceBytes the heap budget per chunk
  void open(
      Survey.Found.Many found,
      long pieceBytes,
      Executor loop,
      Consumer<Opening> reader,
      Runnable ended) {
    Previous previous =
        found.watcher().delivered().withPrevious() ? Previous.READ : Previous.LEFT_OUT;
    workers.execute(
        () -> {
          switch (history.open(found.revision(), previous)) {
            case History.Opened.Changes changes -> {
              LargeEvents events =
                  new LargeEvents(
                      found,
                      changes,
                      pieceBytes,
                      workers,
                      loop,
                      closedEvents -> {
                        open.remove(closedEvents);
                        ended.run();
                      });
              open.add(events);
              if (closed) {
                events.free();
              }
              hand(new Opening.Opened(events), loop, reader);
            }
            case History.Opened.Compacted(long compacted) ->
                hand(new Opening.Overtaken(compacted), loop, reader);
          }
        });
  }

  /// Stops all reads. Once the in-flight reads finish, nothing here holds the store open.
  void close() {
    closed = true;
    open.forEach(LargeEvents::free);
  }
}
