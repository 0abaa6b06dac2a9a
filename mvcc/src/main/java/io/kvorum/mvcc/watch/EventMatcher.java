package io.kvorum.mvcc.watch;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Matches events against a watcher index and batches them per watcher.
///
/// Each batch is in revision order, and a revision's events are contiguous.
final class EventMatcher {
  /// Few keys are in more ranges than this, so up to here a range has no cost of its own.
  private static final int FREE_RANGES_PER_EVENT = 16;

  /// Finding a range in a large tree takes about as long as this many matches.
  private static final int MATCHES_PER_RANGE = 32;

  private final WatcherIndex index;
  private final Filter filter;
  private final Map<Watcher, WatchEventBatch> batches = new LinkedHashMap<>();
  private long lookupCount;
  private long matchCount;

  /// Selects which matching watchers receive events.
  interface Filter {
    /// Returns whether the watcher may receive the event.
    ///
    /// @param cost what it took to find the watcher, in matches
    boolean accepts(Watcher watcher, int cost);
  }

  EventMatcher(WatcherIndex index, Filter filter) {
    this.index = index;
    this.filter = filter;
  }

  /// Matches the block's events while there have been fewer than `maxMatches`. Returns whether that
  /// was all of them. If not, the batches are incomplete, and must not be sent.
  boolean tryAdd(RevisionBlock block, long maxMatches) {
    List<EncodedEvent> events = block.events();
    for (int i = 0; i < events.size(); i++) {
      if (matchCount >= maxMatches || !tryAdd(events.get(i), block.revision(), maxMatches)) {
        return false;
      }
    }
    return true;
  }

  void add(EncodedEvent event, long revision) {
    var unused = tryAdd(event, revision, Long.MAX_VALUE);
  }

  private boolean tryAdd(EncodedEvent event, long revision, long maxMatches) {
    lookupCount++;
    return index.findLists(event.key(), new Lookup(event, revision, maxMatches));
  }

  /// Offers one event to the watchers of each key and range that the index finds for it.
  private final class Lookup implements Predicate<WatcherList>, Consumer<Watcher> {
    private final EncodedEvent event;
    private final long revision;
    private final long maxMatches;
    private int rangeCount;
    private int unchargedMatches; // the cost of finding the current range

    Lookup(EncodedEvent event, long revision, long maxMatches) {
      this.event = event;
      this.revision = revision;
      this.maxMatches = maxMatches;
    }

    @Override
    public boolean test(WatcherList watchers) {
      if (matchCount >= maxMatches) {
        return false;
      }
      unchargedMatches = ++rangeCount > FREE_RANGES_PER_EVENT ? MATCHES_PER_RANGE : 0;
      watchers.forEach(this);
      return true;
    }

    @Override
    public void accept(Watcher watcher) {
      int cost = 1 + unchargedMatches;
      unchargedMatches = 0;
      matchCount += cost;
      if (filter.accepts(watcher, cost) && watcher.matches(event, revision)) {
        batches.computeIfAbsent(watcher, WatchEventBatch::new).add(event, revision);
      }
    }
  }

  /// Returns the batches, ordered by each watcher's first match.
  Collection<WatchEventBatch> batches() {
    return batches.values();
  }

  /// Returns how often an event has met a watcher of its key, even one that does not receive it,
  /// plus the cost of finding many different ranges.
  long matchCount() {
    return matchCount;
  }

  /// Returns how many events have been looked up in the index, with or without a result.
  long lookupCount() {
    return lookupCount;
  }
}
