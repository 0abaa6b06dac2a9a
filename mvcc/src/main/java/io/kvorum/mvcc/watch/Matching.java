package io.kvorum.mvcc.watch;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/// Matches events against a watcher index and batches them per watcher.
///
/// Each batch is in revision order, and a revision's events are contiguous.
final class Matching {
  private final WatcherIndex index;
  private final Predicate<Watcher> eligible;
  private final Map<Watcher, Delivery> deliveries = new LinkedHashMap<>();
  private int events;

  /// @param eligible selects which matching watchers receive events
  Matching(WatcherIndex index, Predicate<Watcher> eligible) {
    this.index = index;
    this.eligible = eligible;
  }

  void add(RevisionBlock block) {
    for (WatchEvent event : block.events()) {
      index.find(event.key(), watcher -> offer(watcher, event, block.revision()));
    }
  }

  private void offer(Watcher watcher, WatchEvent event, long revision) {
    if (eligible.test(watcher) && watcher.wants(event, revision)) {
      deliveries.computeIfAbsent(watcher, Delivery::new).add(event, revision);
      events++;
    }
  }

  /// Returns the batches, ordered by each watcher's first match.
  Collection<Delivery> deliveries() {
    return deliveries.values();
  }

  /// Returns the total number of events in all batches.
  int events() {
    return events;
  }
}
