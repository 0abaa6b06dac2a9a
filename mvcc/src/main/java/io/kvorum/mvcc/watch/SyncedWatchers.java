package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/// An index of an event loop's synced watchers, and their shared position. All revisions below the
/// position have been matched.
///
/// A stream that cannot accept an event becomes unsynced. Each of its watchers leaves the index at
/// the next match, so that a lagging stream costs the others nothing, until its group catches up.
final class SyncedWatchers {
  /// Bounds the batches of one revision, however many tenants there are.
  private static final int MAX_MATCHES = 1 << 20;

  private final List<Watcher> lagging = new ArrayList<>();
  private final WatcherIndex index = new WatcherIndex();
  private long position;
  private int matchCount; // of the current revision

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

  /// Matches the next revision against the synced watchers and advances the position. The batches
  /// of streams that have become unsynced meanwhile are incomplete.
  Collection<WatchEventBatch> match(RevisionBlock block, TenantShares shares) {
    Invariant.check(
        block.revision() == position,
        "revision %d does not match the synced position %d",
        block.revision(),
        position);
    matchCount = 0;
    EventMatcher matcher = new EventMatcher(index, watcher -> staysSynced(watcher, shares));
    for (EncodedEvent event : block.events()) {
      matcher.add(event, position);
      lagging.forEach(watcher -> watcher.stream().groups().suspend(watcher));
      lagging.clear();
    }
    position++;
    return matcher.batches();
  }

  private boolean staysSynced(Watcher watcher, TenantShares shares) {
    WatchStream stream = watcher.stream();
    if (stream.isSynced() && stream.isWithinShare() && matchCount++ < MAX_MATCHES) {
      shares.chargeMatches(stream.owner().tenant(), 1);
      return true;
    }
    stream.groups().markUnsynced(position);
    lagging.add(watcher);
    return false;
  }
}
