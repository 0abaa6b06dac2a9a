package io.kvorum.mvcc.watch;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/// Matches events against a watcher index and batches them per watcher.
///
/// Each batch is in revision order, and a revision's events are contiguous.
final class EventMatcher {
  private final WatcherIndex index;
  private final Predicate<Watcher> filter;
  private final Map<Watcher, WatchEventBatch> batches = new LinkedHashMap<>();
  private int eventCount;

  /// @param filter selects which matching watchers receive events
  EventMatcher(WatcherIndex index, Predicate<Watcher> filter) {
    this.index = index;
    this.filter = filter;
  }

  void add(RevisionBlock block) {
    for (EncodedEvent event : block.events()) {
      index.find(event.key(), watcher -> offer(watcher, event, block.revision()));
    }
  }

  private void offer(Watcher watcher, EncodedEvent event, long revision) {
    if (filter.test(watcher) && watcher.matches(event, revision)) {
      batches.computeIfAbsent(watcher, WatchEventBatch::new).add(event, revision);
      eventCount++;
    }
  }

  /// Returns the batches, ordered by each watcher's first match.
  Collection<WatchEventBatch> batches() {
    return batches.values();
  }

  /// Returns the total number of events in all batches.
  int eventCount() {
    return eventCount;
  }
}
