package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// An index of an event loop's synced watchers, and their shared position. All revisions below the
/// position have been matched.
///
/// A stream that cannot accept an event becomes unsynced. Each of its watchers leaves the index at
/// the next match, so that a lagging stream costs the others nothing, until its group catches up.
///
/// Leaving and rejoining is cheap for watchers that share a key or a range, but each distinct range
/// changes the interval tree. A client with 100,000 different ranges around one busy key would
/// exceed its share with every write to that key, and have the tree rebuilt each time, outside of
/// its turn. So if one event removes many of a tenant's ranges, their streams are *detached*: their
/// watchers do not rejoin, and each new revision makes them unsynced without being matched here.
final class SyncedWatchers {
  /// Bounds the batches of one revision, however many tenants there are.
  private static final int MAX_MATCHES = 1 << 20;

  /// Removing a range from a large tree and adding it again takes about as long as this many
  /// matches. A tenant is detached once one event has cost it more than its share in this way.
  static final int MATCHES_PER_RANGE = 256;

  private final Set<StreamWatcherGroups> detached = new LinkedHashSet<>();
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

  /// Adds a detached stream that has caught up. It is removed again with the next revision.
  void addDetached(StreamWatcherGroups stream) {
    detached.add(stream);
  }

  void removeDetached(StreamWatcherGroups stream) {
    detached.remove(stream);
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
    detached.forEach(stream -> stream.markUnsynced(position));
    detached.clear();
    EventMatcher matcher =
        new EventMatcher(index, (watcher, cost) -> staysSynced(watcher, cost, shares));
    for (EncodedEvent event : block.events()) {
      matcher.add(event, position);
      if (!lagging.isEmpty()) {
        suspendLagging(Math.ceilDiv(shares.maxMatches(), MATCHES_PER_RANGE));
      }
    }
    position++;
    return matcher.batches();
  }

  private void suspendLagging(long maxRangesPerTenant) {
    Map<String, Integer> removedRanges = new HashMap<>();
    for (Watcher watcher : lagging) {
      WatchStream stream = watcher.stream();
      int rangeCount = index.rangeCount();
      stream.groups().suspend(watcher);
      if (index.rangeCount() < rangeCount
          && removedRanges.merge(stream.owner().tenant(), weightOf(watcher.range()), Integer::sum)
              > maxRangesPerTenant) {
        stream.groups().detach();
      }
    }
    lagging.clear();
  }

  /// A range counts once more for each 4 KiB of its bounds, which the tree has to compare.
  private static int weightOf(KeyRange range) {
    return 1 + (range.start().size() + range.end().map(ByteString::size).orElse(0)) / (4 << 10);
  }

  private boolean staysSynced(Watcher watcher, int cost, TenantShares shares) {
    WatchStream stream = watcher.stream();
    if (stream.isSynced() && stream.isWithinShare() && matchCount++ < MAX_MATCHES) {
      shares.chargeMatches(stream.owner().tenant(), cost);
      return true;
    }
    stream.groups().markUnsynced(position);
    lagging.add(watcher);
    return false;
  }
}
