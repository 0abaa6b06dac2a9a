package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/// Indexes watchers by key, using a hash table for single keys and an [IntervalIndex] for ranges.
/// Watchers of the same key or range share an entry, so 10,000 watchers on one prefix do not slow
/// down lookups of other keys.
final class WatcherIndex {
  // Used only for lookups, never iterated.
  private final Map<ByteString, WatcherGroup> keys = new HashMap<>();
  private final IntervalIndex ranges = new IntervalIndex();
  private int size;

  /// Adds a watcher and returns the handle for removing it.
  WatcherGroup.Link add(Watcher watcher) {
    size++;
    WatcherGroup group =
        watcher.range().isSingleKey()
            ? keys.computeIfAbsent(
                watcher.range().start(), key -> new WatcherGroup(watcher.range()))
            : ranges.groupOf(watcher.range());
    return group.add(watcher);
  }

  void remove(WatcherGroup.Link link) {
    size--;
    link.remove();
    WatcherGroup group = link.group();
    if (!group.isEmpty()) {
      return;
    }
    if (group.range().isSingleKey()) {
      keys.remove(group.range().start());
    } else {
      ranges.remove(group.range());
    }
  }

  /// Passes each watcher of `key` to `found` exactly once, in deterministic order.
  void find(ByteString key, Consumer<Watcher> found) {
    WatcherGroup exact = keys.get(key);
    if (exact != null) {
      exact.forEach(found);
    }
    ranges.find(key, group -> group.forEach(found));
  }

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }
}
