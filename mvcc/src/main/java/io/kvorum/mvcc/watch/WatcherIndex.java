package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/// Finds the watchers of a key. A hash table contains the watchers of single keys, an
/// [IntervalIndex] those of ranges. Watchers of the same key or range share one entry, so that
/// 10,000 watchers of one prefix do not slow down a search for other keys.
final class WatcherIndex {
  // Looked up only, never iterated.
  private final Map<ByteString, WatcherGroup> keys = new HashMap<>();
  private final IntervalIndex ranges = new IntervalIndex();
  private int size;

  /// Adds a watcher. The returned link removes it again.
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

  /// Passes every watcher of `key` to `found` once. Their order depends only on earlier calls.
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
