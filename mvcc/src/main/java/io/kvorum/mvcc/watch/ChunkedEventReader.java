package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.watch.SizingPass.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Streams one watcher's events, in chunks, from a revision that is too large to buffer. The events
/// remain readable until the reader is closed.
///
/// Confined to the stream's event loop; chunks are read on worker threads.
public final class ChunkedEventReader {
  private enum State {
    IDLE,
    READING,
    /// Closed during a read. The worker closes the underlying cursor when it finishes.
    CLOSING,
    CLOSED
  }

  private final Result.Streamed sizingResult;
  private final HistorySource.OpenResult.Changes changes;
  private final long chunkBytes;
  private final Executor workers;
  private final Executor loop;
  private final Consumer<ChunkedEventReader> onClosed;
  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
  private long unreadEvents; // confined to the reading thread

  /// @param onClosed invoked once, as a task on the event loop
  ChunkedEventReader(
      Result.Streamed sizingResult,
      HistorySource.OpenResult.Changes changes,
      long chunkBytes,
      Executor workers,
      Executor loop,
      Consumer<ChunkedEventReader> onClosed) {
    this.sizingResult = sizingResult;
    this.changes = changes;
    this.chunkBytes = chunkBytes;
    this.workers = workers;
    this.loop = loop;
    this.onClosed = onClosed;
    this.unreadEvents = sizingResult.eventCount();
  }

  long revision() {
    return sizingResult.revision();
  }

  /// Returns the number of events.
  public long count() {
    return sizingResult.eventCount();
  }

  /// Returns the total serialized size of the events in responses.
  public long serializedSize() {
    return sizingResult.bytes();
  }

  /// Reads the next non-empty chunk and passes it to `callback` as a task on the event loop, unless
  /// the reader has been closed. Must not be called again until the callback has run, or after the
  /// last event.
  public void next(Consumer<List<EncodedEvent>> callback) {
    workers.execute(() -> {
      if (state.compareAndSet(State.IDLE, State.READING)) {
        List<EncodedEvent> chunk = read();
        if (state.compareAndSet(State.READING, State.IDLE)) {
          loop.execute(() -> deliver(chunk, callback));
        } else {
          state.set(State.CLOSED);
          changes.close().run();
        }
      }
    });
  }

  private void deliver(List<EncodedEvent> chunk, Consumer<List<EncodedEvent>> callback) {
    if (state.get() == State.IDLE) {
      callback.accept(chunk);
    }
  }

  private List<EncodedEvent> read() {
    Watcher watcher = sizingResult.watcher();
    List<EncodedEvent> chunk = new ArrayList<>();
    long bytes = 0;
    while (unreadEvents > 0 && bytes < chunkBytes && state.get() == State.READING) {
      Optional<Change> next = changes.next().get();
      Invariant.check(
          next.isPresent(),
          "revision %d has fewer events than the sizing pass counted",
          sizingResult.revision());
      Change change = next.orElseThrow();
      if (watcher.matches(change.kind()) && watcher.range().contains(change.keyValue().key())) {
        EncodedEvent event = EncodedEvent.of(change);
        chunk.add(event);
        unreadEvents--;
        bytes += event.heapBytes();
      }
    }
    return chunk;
  }

  /// Stops streaming, freeing the memory for another watcher.
  public void close() {
    if (release()) {
      loop.execute(() -> onClosed.accept(this));
    }
  }

  /// Closes the underlying cursor, immediately or after the in-flight read. Returns false if
  /// already closed. Thread-safe.
  boolean release() {
    State previous =
        state.getAndUpdate(current ->
            switch (current) {
              case IDLE, CLOSED -> State.CLOSED;
              case READING, CLOSING -> State.CLOSING;
            });
    if (previous == State.IDLE) {
      changes.close().run();
    }
    return previous == State.IDLE || previous == State.READING;
  }
}
