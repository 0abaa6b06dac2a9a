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
  private long matchCount;

  /// @param filter selects which matching watchers receive events
  EventMatcher(WatcherIndex index, Predicate<Watcher> filter) {
    this.index = index;
    this.filter = filter;
  }

  /// Matches the block's events while there have been fewer than `maxMatches`. Returns whether that
  /// was all of them. If not, the batches are incomplete, and must not be sent.
  boolean tryAdd(RevisionBlock block, long maxMatches) {
    for (EncodedEvent event : block.events()) {
      if (matchCount >= maxMatches) {
        return false;
      }
      add(event, block.revision());
    }
    return true;
  }

  void add(EncodedEvent event, long revision) {
    index.find(event.key(), watcher -> offer(watcher, event, revision));
  }

  private void offer(Watcher watcher, EncodedEvent event, long revision) {
    matchCount++;
    if (filter.test(watcher) && watcher.matches(event, revision)) {
      batches.computeIfAbsent(watcher, WatchEventBatch::new).add(event, revision);
    }
  }

  /// Returns the batches, ordered by each watcher's first match.
  Collection<WatchEventBatch> batches() {
    return batches.values();
  }

  /// Returns how often an event has met a watcher of its key, even one that does not receive it.
  long matchCount() {
    return matchCount;
  }
}
