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

/// Reads slices of history on worker threads, for late watchers of all event loops.
///
/// Writers have priority. If an event loop takes long to get to a slice, the machine is busy, and
/// the next read waits several times as long. The wait ends early once the store has written enough
/// new revisions: half as many as the last slice contained for one reader, and fewer for each if
/// there are more. Waiting therefore never prevents a reader from catching up.
///
/// A failure of the store is not caught here. It reaches the uncaught-exception handler of the
/// workers, which stops the member.
final class HistoryReads {
  /// The next read waits this many times as long as the event loop was late.
  private static final int COURTESY = 16;

  /// The longest wait. An event loop may be late because of its watchers, and they must not slow
  /// down themselves.
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  /// How often a waiting reader checks how much was written.
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final History history;
  private final WatchLimits.Slice limits;
  private final Executor workers;
  private final LongSupplier nanoClock;
  private final Set<LargeEvents> open = ConcurrentHashMap.newKeySet();
  private volatile LastSlice last = new LastSlice(0, 0, 0);
  private volatile boolean closed;

  /// The last slice that an event loop got, and how long the loop took to get to it.
  ///
  /// @param head the newest revision when the slice was read
  private record LastSlice(int revisions, long head, long lateNanos) {}

  sealed interface Slice {
    /// Consecutive revisions, beginning with the requested one; or only the mark of a revision that
    /// is too large.
    record Read(List<RevisionBlock> blocks) implements Slice {}

    /// The requested revision is compacted.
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

  /// Reads from `from` on, and passes the slice to `reader` on the event loop.
  ///
  /// @param readers how many cohorts of the loop want to read now, including this one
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

  /// Passes every event of the survey's revision to `survey`, then calls `reader` on the event
  /// loop. Its argument is empty, or the compacted revision if a compaction has overtaken this
  /// read.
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

  /// The result of opening the events of a watcher.
  sealed interface Opening {
    record Opened(LargeEvents events) implements Opening {}

    /// The revision is compacted.
    record Overtaken(long compacted) implements Opening {}
  }

  /// Opens the events of a watcher that gets too many for memory. Passes them to `reader` on the
  /// event loop, and calls `ended` when they were closed.
  ///
  /// @param pieceBytes heap for the events that are read at a time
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

  /// Ends all reading. After the reads that are running now, nothing keeps the store open.
  void close() {
    closed = true;
    open.forEach(LargeEvents::free);
  }
}
