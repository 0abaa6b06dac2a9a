package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.RevisionCursor.PrevKvMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/// A single pass over an oversized revision that determines how many events each watcher matches.
///
/// Events are buffered for watchers that match only a few. If the buffers exceed the limit, some
/// watchers' events are dropped and deferred to the next pass. Each pass serves at least one
/// watcher, which guarantees progress. Not thread-safe.
final class SizingPass {
  private final long revision;
  private final WatchLimits.LargeRevision limits;
  private final WatcherIndex index = new WatcherIndex();
  // In insertion order.
  private final Map<Watcher, Accumulator> accumulators = new LinkedHashMap<>();
  private PrevKvMode prevKvMode = PrevKvMode.OMIT;
  private long bufferedBytes;

  SizingPass(long revision, WatchLimits.LargeRevision limits) {
    this.revision = revision;
    this.limits = limits;
  }

  /// The result for one watcher.
  sealed interface Result {
    record NoEvents() implements Result {}

    /// The events fit in memory.
    ///
    /// @param heapBytes the heap size of the events
    record Buffered(WatchEventBatch batch, long heapBytes) implements Result {}

    /// The events do not fit in memory and must be streamed.
    ///
    /// @param bytes the total serialized size of the events in responses
    record Streamed(Watcher watcher, long revision, long eventCount, long bytes)
        implements Result {}

    /// The events would fit in memory, but this pass ran out of buffer space.
    record Deferred() implements Result {}
  }

  long revision() {
    return revision;
  }

  /// Adds a watcher that has caught up to this revision. Must be called before the pass.
  void add(Watcher watcher) {
    index.add(watcher);
    accumulators.put(watcher, new Accumulator(watcher));
    if (watcher.recipientAt(revision).withPrevKv()) {
      prevKvMode = PrevKvMode.INCLUDE;
    }
  }

  /// Returns whether any watcher requested previous key-values.
  PrevKvMode prevKvMode() {
    return prevKvMode;
  }

  /// Processes the revision's next event.
  void add(EncodedEvent event) {
    index.find(
        event.key(),
        watcher -> {
          Accumulator accumulator = accumulators.get(watcher);
          if (accumulator != null && watcher.matches(event.kind())) {
            accumulator.add(watcher.visiblePart(event, revision));
          }
        });
  }

  /// Passes each watcher's result to `action`. Must be called after the pass.
  void forEach(BiConsumer<Watcher, Result> action) {
    accumulators.forEach((watcher, accumulator) -> action.accept(watcher, accumulator.result()));
  }

  private final class Accumulator {
    private final Watcher watcher;
    private long eventCount;
    private long serializedSize;
    private long heapBytes;
    private boolean isBuffering = true;
    private List<EncodedEvent> buffer = new ArrayList<>(0);

    Accumulator(Watcher watcher) {
      this.watcher = watcher;
    }

    void add(EncodedEvent event) {
      long bytes = event.heapBytes();
      eventCount++;
      serializedSize += event.elementSize(watcher.recipient().withPrevKv());
      heapBytes += bytes;
      if (isBuffering) {
        buffer.add(event);
        bufferedBytes += bytes;
        if (heapBytes > limits.chunkBytes() || bufferedBytes > limits.bufferBytes()) {
          isBuffering = false;
          buffer = List.of();
          bufferedBytes -= heapBytes;
        }
      }
    }

    Result result() {
      if (eventCount == 0) {
        return new Result.NoEvents();
      }
      if (heapBytes > limits.chunkBytes()) {
        return new Result.Streamed(watcher, revision, eventCount, serializedSize);
      }
      if (!isBuffering) {
        return new Result.Deferred();
      }
      return new Result.Buffered(new WatchEventBatch(watcher, buffer, revision), heapBytes);
    }
  }
}
