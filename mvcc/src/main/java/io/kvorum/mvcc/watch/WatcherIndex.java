package io.kvorum.mvcc.watch;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Indexes watchers by key, using a hash table for single keys and an [IntervalTree] for ranges.
/// Watchers of the same key or range share an entry, so 10,000 watchers on one prefix do not slow
/// down lookups of other keys.
final class WatcherIndex {
  // Its iteration order never affects the delivery of events.
  private final Map<Key, WatcherList> keys = new HashMap<>();
  private final IntervalTree ranges = new IntervalTree();
  private int size;

  /// A client can choose any number of keys with the same hash code. If they are comparable, which
  /// a [ByteString] is not, a [HashMap] keeps them in a tree, and finds one in logarithmic time.
  private record Key(ByteString bytes) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      return KEY_ORDER.compare(bytes, other.bytes);
    }
  }

  /// Adds a watcher and returns the handle for removing it.
  WatcherList.Link add(Watcher watcher) {
    size++;
    WatcherList watchers =
        watcher.range().isSingleKey()
            ? keys.computeIfAbsent(
                new Key(watcher.range().start()), key -> new WatcherList(watcher.range()))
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
      keys.remove(new Key(watchers.range().start()));
    } else {
      ranges.remove(watchers.range());
    }
  }

  /// Passes each watcher of `key` to `action` exactly once, in deterministic order.
  void find(ByteString key, Consumer<Watcher> action) {
    var unused =
        findLists(
            key,
            watchers -> {
              watchers.forEach(action);
              return true;
            });
  }

  /// Like [#find], for the watchers of one key or range at a time. Stops and returns false as soon
  /// as `action` does.
  boolean findLists(ByteString key, Predicate<WatcherList> action) {
    WatcherList exact = keys.get(new Key(key));
    return (exact == null || action.test(exact)) && ranges.find(key, action);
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

  /// Returns the number of distinct ranges, other than single keys.
  int rangeCount() {
    return ranges.size();
  }

  boolean isEmpty() {
    return size == 0;
  }
}
