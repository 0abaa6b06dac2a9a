package io.kvorum.mvcc.watch;

import static java.util.Objects.requireNonNull;

import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/// A single pass over an oversized revision that determines how many events each watcher matches.
///
/// Events are buffered for watchers that match only a few. If the buffers exceed the limit, some
/// watchers' events are dropped and deferred to the next pass. Each pass serves its first watcher,
/// which guarantees progress. Not thread-safe.
final class SizingPass {
  /// After this many matches, a tenant keeps only [#MAX_WATCHERS_PER_EVENT] of each event's
  /// watchers in the pass, so that it cannot hold up the other tenants. The rest are deferred.
  private static final long MAX_MATCHES = 1 << 20;

  private static final int MAX_WATCHERS_PER_EVENT = 16;

  private final long revision;
  private final WatchLimits.LargeRevision limits;
  private final List<Watcher> watchers = new ArrayList<>();
  private final WatcherIndex index = new WatcherIndex();
  // In insertion order.
  private final Map<Watcher, Accumulator> accumulators = new LinkedHashMap<>();
  private final Map<String, TenantMatches> matches = new HashMap<>();
  private final List<Accumulator> excess = new ArrayList<>();
  private long eventNumber;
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
    watchers.add(watcher);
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
    if (eventNumber++ == 0) {
      // Indexing the watchers is left to the worker, because deferred ones are added to many
      // passes.
      watchers.forEach(watcher -> accumulators.put(watcher, new Accumulator(watcher)));
    }
    index.find(
        event.key(),
        watcher -> {
          Accumulator accumulator = requireNonNull(accumulators.get(watcher));
          if (!accumulator.tenantMatches.tryCount() && !accumulator.isFirst) {
            excess.add(accumulator);
          } else if (watcher.matches(event.kind())) {
            accumulator.add(watcher.visiblePart(event, revision));
          }
        });
    excess.forEach(Accumulator::leave);
    excess.clear();
  }

  /// Passes each watcher's result to `action`. Must be called after the pass. Deferred watchers can
  /// be missing.
  void forEach(BiConsumer<Watcher, Result> action) {
    accumulators.forEach((watcher, accumulator) -> action.accept(watcher, accumulator.result()));
  }

  private final class TenantMatches {
    private long total;
    private long lastEventNumber;
    private int ofLastEvent;

    boolean tryCount() {
      ofLastEvent = lastEventNumber == eventNumber ? ofLastEvent + 1 : 1;
      lastEventNumber = eventNumber;
      return ++total <= MAX_MATCHES || ofLastEvent <= MAX_WATCHERS_PER_EVENT;
    }
  }

  private final class Accumulator {
    private final boolean isFirst = accumulators.isEmpty();
    private final WatcherList.Link link;
    private final TenantMatches tenantMatches;
    private final Watcher watcher;
    private long eventCount;
    private long serializedSize;
    private long heapBytes;
    private boolean isBuffering = true;
    private List<EncodedEvent> buffer = new ArrayList<>(0);

    Accumulator(Watcher watcher) {
      this.watcher = watcher;
      this.link = index.add(watcher);
      this.tenantMatches =
          matches.computeIfAbsent(watcher.stream().owner().tenant(), tenant -> new TenantMatches());
    }

    void leave() {
      index.remove(link);
      accumulators.remove(watcher);
      bufferedBytes -= isBuffering ? heapBytes : 0;
    }

    void add(EncodedEvent event) {
      long bytes = event.heapBytes();
      eventCount++;
      serializedSize += event.elementSize(watcher.recipient().withPrevKv());
      heapBytes += bytes;
      if (isBuffering) {
        buffer.add(event);
        bufferedBytes += bytes;
        if (heapBytes > limits.chunkBytes() || (bufferedBytes > limits.bufferBytes() && !isFirst)) {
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
