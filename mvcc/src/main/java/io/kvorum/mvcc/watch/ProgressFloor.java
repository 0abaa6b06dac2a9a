package io.kvorum.mvcc.watch;

import java.util.NavigableMap;
import java.util.TreeMap;

/// The lowest revision for which a stream may report progress, which is the highest of its
/// watchers' [floors][Watcher#progressFloor]. A client can request progress at any rate, so this is
/// kept up to date instead of being computed from all watchers.
final class ProgressFloor {
  private final NavigableMap<Long, Integer> watcherCounts = new TreeMap<>();

  void add(Watcher watcher) {
    watcherCounts.merge(watcher.progressFloor(), 1, Integer::sum);
  }

  /// Must be called before the watcher's floor changes.
  void remove(Watcher watcher) {
    watcherCounts.computeIfPresent(
        watcher.progressFloor(), (floor, count) -> count == 1 ? null : count - 1);
  }

  /// Returns whether the stream has watchers, and all of them allow progress at `revision`.
  boolean allows(long revision) {
    return !watcherCounts.isEmpty() && watcherCounts.lastKey() <= revision;
  }
}
