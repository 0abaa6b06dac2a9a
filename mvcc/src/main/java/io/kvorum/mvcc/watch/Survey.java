package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.RevisionCursor.Previous;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/// Finds out what some watchers get of a revision that is too large for memory, in one pass over
/// its events.
///
/// The events of watchers that get few are kept. If all of these together become too many, those of
/// some watchers are dropped and left to the next survey. Each survey serves at least one watcher,
/// so that the surveys come to an end. Used by one thread at a time.
final class Survey {
  private final long revision;
  private final WatchLimits.Large limits;
  private final WatcherIndex index = new WatcherIndex();
  // In the order in which they were added.
  private final Map<Watcher, Finding> findings = new LinkedHashMap<>();
  private Previous previous = Previous.LEFT_OUT;
  private long keptBytes;

  Survey(long revision, WatchLimits.Large limits) {
    this.revision = revision;
    this.limits = limits;
  }

  /// What was found for one watcher.
  sealed interface Found {
    record Nothing() implements Found {}

    /// Few enough for memory.
    ///
    /// @param heapBytes heap that the events take
    record Few(Delivery delivery, long heapBytes) implements Found {}

    /// Too many for memory.
    ///
    /// @param bytes size of all events as elements of responses
    record Many(Watcher watcher, long revision, long events, long bytes) implements Found {}

    /// Few events, for which there was no room this time.
    record LeftOut() implements Found {}
  }

  long revision() {
    return revision;
  }

  /// Adds a watcher that has got everything below the revision. Must be called before the pass.
  void add(Watcher watcher) {
    index.add(watcher);
    findings.put(watcher, new Finding(watcher));
    if (watcher.delivered().withPrevious()) {
      previous = Previous.READ;
    }
  }

  /// Whether any of the watchers wants previous pairs.
  Previous previous() {
    return previous;
  }

  /// Adds the next event of the revision.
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

  /// Passes the result of each watcher to `told`. Must be called after the pass.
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
