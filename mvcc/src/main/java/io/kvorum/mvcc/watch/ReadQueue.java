package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.RangeSet;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The watcher groups that wait to read the history. They take turns as in a [CatchUpQueue], but
/// those that need the same slice can leave together.
final class ReadQueue {
  private static final Comparator<Need> ORDER =
      Comparator.comparing(Need::keys)
          .thenComparingLong(Need::position)
          .thenComparingLong(Need::sequence);

  private final CatchUpQueue turns = new CatchUpQueue();
  private final NavigableMap<Need, WatcherGroup> byNeed = new TreeMap<>(ORDER);
  private final IdentityHashMap<WatcherGroup, Need> needs = new IdentityHashMap<>();
  private long lastSequence;

  /// What a group needed when it was added.
  private record Need(RangeSet keys, long position, long sequence) {}

  void add(WatcherGroup group, long nowNanos) {
    Need need = new Need(group.keys(), group.position(), ++lastSequence);
    turns.add(group, nowNanos);
    byNeed.put(need, group);
    needs.put(group, need);
  }

  int size() {
    return needs.size();
  }

  /// Removes the group whose turn it is. The queue must not be empty.
  WatcherGroup remove(long nowNanos) {
    WatcherGroup group = turns.remove(nowNanos);
    cancel(group);
    return group;
  }

  /// Removes the groups that have exactly these keys, and a position in `[from, end)`.
  List<WatcherGroup> removeAll(RangeSet keys, long from, long end) {
    List<WatcherGroup> groups =
        List.copyOf(byNeed.subMap(new Need(keys, from, 0), new Need(keys, end, 0)).values());
    groups.forEach(this::cancel);
    return groups;
  }

  /// Removes a group, if it is in the queue.
  void cancel(WatcherGroup group) {
    Need need = needs.remove(group);
    if (need != null) {
      byNeed.remove(need);
      turns.cancel(group);
    }
  }
}
