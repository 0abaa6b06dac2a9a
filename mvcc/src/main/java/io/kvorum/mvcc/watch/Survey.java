package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.RevisionCursor.Previous;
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
final class Survey {
  private final long revision;
  private final WatchLimits.Large limits;
  private final WatcherIndex index = new WatcherIndex();
  // In insertion order.
  private final Map<Watcher, Finding> findings = new LinkedHashMap<>();
  private Previous previous = Previous.LEFT_OUT;
  private long keptBytes;

  Survey(long revision, WatchLimits.Large limits) {
    this.revision = revision;
    this.limits = limits;
  }

  /// The result for one watcher.
  sealed interface Found {
    record Nothing() implements Found {}

    /// The events fit in memory.
    ///
    /// @param heapBytes the heap size of the events
    record Few(Delivery delivery, long heapBytes) implements Found {}

    /// The events do not fit in memory and must be streamed.
    ///
    /// @param bytes the total serialized size of the events in responses
    record Many(Watcher watcher, long revision, long events, long bytes) implements Found {}

    /// The events would fit in memory, but this pass ran out of buffer space.
    record LeftOut() implements Found {}
  }

  long revision() {
    return revision;
  }

  /// Adds a watcher that has caught up to this revision. Must be called before the pass.
  void add(Watcher watcher) {
    index.add(watcher);
    findings.put(watcher, new Finding(watcher));
    if (watcher.delivered().withPrevious()) {
      previous = Previous.READ;
    }
  }

  /// Returns whether any watcher requested previous key-values.
  Previous previous() {
    return previous;
  }

  /// Processes the revision's next event.
  void add(WatchEvent event) {
    index.find(
        event.key(),
        watcher -> {
          Finding finding = findings.get(watcher);
          if (finding != null && watcher.wants(event.kind())) {
            finding.add(event);
          }
        });
  }

  /// Passes each watcher's result to `told`. Must be called after the pass.
  void forEach(BiConsumer<Watcher, Found> told) {
    findings.forEach((watcher, finding) -> told.accept(watcher, finding.found()));
  }

  private final class Finding {
    private final Watcher watcher;
    private long events;
    private long elementBytes;
    private long heapBytes;
    private boolean isKept = true;
    private List<WatchEvent> kept = new ArrayList<>(0);

    Finding(Watcher watcher) {
      this.watcher = watcher;
    }

    void add(WatchEvent event) {
      long bytes = event.heapBytes();
      events++;
      elementBytes += event.elementSize(watcher.delivered().withPrevious());
      heapBytes += bytes;
      if (isKept) {
        kept.add(event);
        keptBytes += bytes;
        if (heapBytes > limits.pieceBytes() || keptBytes > limits.foundBytes()) {
          isKept = false;
          kept = List.of();
          keptBytes -= heapBytes;
        }
      }
    }

    Found found() {
      if (events == 0) {
        return new Found.Nothing();
      }
      if (heapBytes > limits.pieceBytes()) {
        return new Found.Many(watcher, revision, events, elementBytes);
      }
      if (!isKept) {
        return new Found.LeftOut();
      }
      return new Found.Few(new Delivery(watcher, kept, revision), heapBytes);
    }
  }
}
