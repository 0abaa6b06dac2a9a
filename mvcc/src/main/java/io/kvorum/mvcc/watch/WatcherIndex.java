package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Indexes watchers by key, using a hash table for single keys and an [IntervalTree] for ranges.
/// Watchers of the same key or range share an entry, so 10,000 watchers on one prefix do not slow
/// down lookups of other keys.
final class WatcherIndex {
  // Its iteration order never affects the delivery of events.
  private final Map<ByteString, WatcherList> keys = new HashMap<>();
  private final IntervalTree ranges = new IntervalTree();
  private int size;

  /// Adds a watcher and returns the handle for removing it.
  WatcherList.Link add(Watcher watcher) {
    size++;
    WatcherList watchers =
        watcher.range().isSingleKey()
            ? keys.computeIfAbsent(watcher.range().start(), key -> new WatcherList(watcher.range()))
            : ranges.getOrCreate(watcher.range());
    return watchers.add(watcher);
  }

  void remove(WatcherList.Link link) {
    size--;
    link.remove();
    WatcherList watchers = link.list();
    if (!watchers.isEmpty()) {
      return;
    }
    if (watchers.range().isSingleKey()) {
      keys.remove(watchers.range().start());
    } else {
      ranges.remove(watchers.range());
    }
  }

  /// Passes each watcher of `key` to `action` exactly once, in deterministic order.
  void find(ByteString key, Consumer<Watcher> action) {
    WatcherList exact = keys.get(key);
    if (exact != null) {
      exact.forEach(action);
    }
    ranges.find(key, watchers -> watchers.forEach(action));
  }

  /// Returns any `limit` watchers, or all if there are fewer, without visiting the others.
  List<Watcher> sample(int limit) {
    List<Watcher> sample = new ArrayList<>();
    ranges.collect(sample, limit);
    for (var lists = keys.values().iterator(); lists.hasNext() && sample.size() < limit; ) {
      lists.next().collect(sample, limit);
    }
    return sample;
  }

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }
}
