package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;

/// An index of an event loop's synced watchers, and their shared position. All revisions below the
/// position have been matched.
///
/// A stream that cannot accept an event becomes unsynced. Each of its watchers leaves the index at
/// the next match, so that a lagging stream costs the others nothing, until its group catches up.
final class SyncedWatchers {
  private final WatcherIndex index = new WatcherIndex();
  private long position;

  SyncedWatchers(long position) {
    this.position = position;
  }

  /// Returns the next revision to match.
  long position() {
    return position;
  }

  /// Skips to `revision` without matching the intervening revisions.
  void skipTo(long revision) {
    Invariant.check(
        revision >= position,
        "synced position cannot move backward from %d to %d",
        position,
        revision);
    position = revision;
  }

  void add(Watcher watcher) {
    watcher.addToSyncedIndex(index.add(watcher));
  }

  void remove(Watcher watcher) {
    index.remove(watcher.removeFromSyncedIndex());
  }

  /// Matches the next revision against the synced watchers and advances the position.
  Collection<WatchEventBatch> match(RevisionBlock block) {
    Invariant.check(
        block.revision() == position,
        "revision %d does not match the synced position %d",
        block.revision(),
        position);
    Set<Watcher> lagging = new LinkedHashSet<>();
    EventMatcher matcher =
        new EventMatcher(
            index,
            watcher -> {
              if (!watcher.stream().isSynced()) {
                lagging.add(watcher);
              }
              return watcher.stream().isSynced();
            });
    matcher.add(block);
    lagging.forEach(watcher -> watcher.stream().groups().suspend(watcher));
    position++;
    return matcher.batches();
  }
}
