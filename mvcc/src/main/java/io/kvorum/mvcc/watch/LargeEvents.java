package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.watch.Survey.Found;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Streams one watcher's events, in chunks, from a revision that is too large to buffer. The events
/// remain readable until this is closed.
///
/// Confined to the stream's event loop; chunks are read on worker threads.
public final class LargeEvents {
  private enum State {
    RESTING,
    READING,
    /// Closed during a read. The worker closes the underlying cursor when it finishes.
    ABANDONED,
    CLOSED
  }

  private final Found.Many found;
  private final History.Opened.Changes changes;
  private final long pieceBytes;
  private final Executor workers;
  private final Executor loop;
  private final Consumer<LargeEvents> closed;
  private final AtomicReference<State> state = new AtomicReference<>(State.RESTING);
  private long unreadEvents; // confined to the reading thread

  /// @param closed invoked once, as a task on the event loop
  LargeEvents(
      Found.Many found,
      History.Opened.Changes changes,
      long pieceBytes,
      Executor workers,
      Executor loop,
      Consumer<LargeEvents> closed) {
    this.found = found;
    this.changes = changes;
    this.pieceBytes = pieceBytes;
    this.workers = workers;
    this.loop = loop;
    this.closed = closed;
    this.unreadEvents = found.events();
  }

  long revision() {
    return found.revision();
  }

  /// The number of events.
  public long count() {
    return found.events();
  }

  /// Returns the total serialized size of the events in responses.
  public long elementBytes() {
    return found.bytes();
  }

  /// Reads the next non-empty chunk and passes it to `taker` as a task on the event loop, unless
  /// this has been closed. Must not be called again until the callback has run, or after the last
  /// event.
  public void next(Consumer<List<WatchEvent>> taker) {
    workers.execute(
        () -> {
          if (state.compareAndSet(State.RESTING, State.READING)) {
            List<WatchEvent> piece = read();
            if (state.compareAndSet(State.READING, State.RESTING)) {
              loop.execute(() -> hand(piece, taker));
            } else {
              state.set(State.CLOSED);
              changes.close().run();
            }
          }
        });
  }

  private void hand(List<WatchEvent> piece, Consumer<List<WatchEvent>> taker) {
    if (state.get() == State.RESTING) {
      taker.accept(piece);
    }
  }

  private List<WatchEvent> read() {
    Watcher watcher = found.watcher();
    List<WatchEvent> piece = new ArrayList<>();
    long bytes = 0;
    while (unreadEvents > 0 && bytes < pieceBytes && state.get() == State.READING) {
      Optional<Change> next = changes.next().get();
      Invariant.check(
          next.isPresent(),
          "revision %d has fewer events than the sizing pass counted",
          found.revision());
      Change change = next.orElseThrow();
      if (watcher.wants(change.kind()) && watcher.range().contains(change.keyValue().key())) {
        WatchEvent event = WatchEvent.of(change);
        piece.add(event);
        unreadEvents--;
        bytes += event.heapBytes();
      }
    }
    return piece;
  }

  /// Stops streaming, freeing the slot for another watcher.
  public void close() {
    if (free()) {
      loop.execute(() -> closed.accept(this));
    }
  }

  /// Closes the underlying cursor, immediately or after the in-flight read. Returns false if
  /// already closed. Thread-safe.
  boolean free() {
    State before =
        state.getAndUpdate(
            now ->
                switch (now) {
                  case RESTING, CLOSED -> State.CLOSED;
                  case READING, ABANDONED -> State.ABANDONED;
                });
    if (before == State.RESTING) {
      changes.close().run();
    }
    return before == State.RESTING || before == State.READING;
  }
}
