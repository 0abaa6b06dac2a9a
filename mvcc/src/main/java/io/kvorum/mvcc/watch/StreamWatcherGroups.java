package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The watcher groups of one stream. The *live* group follows new revisions as fast as the stream
/// accepts them. A few *unsynced* groups read history, and merge into the live group once they
/// catch up.
///
/// ```
///        unsynced groups                       live group           synced position
///  ─────●──────────●───────────────────────────────●─────────────────────●──▶ revisions
///       └──────────┴──── merge when caught up ────▶└───── resyncs ──────▶┘
/// ```
///
/// While the live group is synced it shares the position of [SyncedWatchers], so revisions that do
/// not match cost the stream nothing, unless the stream has been [detached][#detach].
final class StreamWatcherGroups {
  /// Watchers that start far apart get separate groups, so that a nearly synced watcher does not
  /// wait for one that is far behind. Once this limit is reached, new watchers join the group that
  /// is furthest behind.
  private static final int MAX_UNSYNCED_GROUPS = 4;

  /// Leaving the synced index and rejoining it takes a watcher about as long as this many matches.
  /// If that adds up to more than a turn, the suspended watchers stay out, as if
  /// [detached][#detach].
  private static final int MATCHES_PER_REJOIN = 16;

  private final WatchStream stream;
  private final SyncedWatchers syncedWatchers;
  private final CatchUpScheduler catchUpScheduler;
  private final int maxSliceEvents;
  private final WatcherGroup liveGroup;
  private final List<WatcherGroup> unsyncedGroups = new ArrayList<>(0);
  private final Set<Watcher> suspendedWatchers = new LinkedHashSet<>();
  private boolean liveGroupSynced = true;
  private boolean isDetached;

  StreamWatcherGroups(
      WatchStream stream,
      SyncedWatchers syncedWatchers,
      CatchUpScheduler catchUpScheduler,
      int maxSliceEvents) {
    this.stream = stream;
    this.syncedWatchers = syncedWatchers;
    this.catchUpScheduler = catchUpScheduler;
    this.maxSliceEvents = maxSliceEvents;
    this.liveGroup = new WatcherGroup(stream, syncedWatchers.position());
  }

  boolean isSynced() {
    return liveGroupSynced;
  }

  /// Returns whether all watchers have caught up to the synced position.
  boolean allCaughtUp() {
    return liveGroupSynced && unsyncedGroups.isEmpty();
  }

  boolean isCaughtUp(Watcher watcher) {
    return liveGroupSynced && watcher.group() == liveGroup;
  }

  /// Returns the number of watchers that have not caught up.
  int slowWatcherCount() {
    int count = liveGroupSynced ? 0 : liveGroup.size();
    for (WatcherGroup group : unsyncedGroups) {
      count += group.size();
    }
    return count;
  }

  /// Returns how many revisions `group` is behind `currentRevision`.
  long lagRevisions(WatcherGroup group, long currentRevision) {
    boolean isCaughtUp = liveGroupSynced && group == liveGroup;
    return isCaughtUp ? 0 : Math.max(0, currentRevision + 1 - group.firstUnsentRevision());
  }

  /// Returns all groups, starting with the one that is furthest behind.
  List<WatcherGroup> slowestFirst(long currentRevision) {
    if (unsyncedGroups.isEmpty()) {
      return List.of(liveGroup);
    }
    List<WatcherGroup> groups = new ArrayList<>(unsyncedGroups);
    groups.add(liveGroup);
    groups.sort(Comparator.comparingLong(group -> -lagRevisions(group, currentRevision)));
    return List.copyOf(groups);
  }

  int pendingEventCount() {
    int events = liveGroup.pendingEvents();
    for (WatcherGroup group : unsyncedGroups) {
      events += group.pendingEvents();
    }
    return events;
  }

  /// Adds a new watcher at its start revision.
  void add(Watcher watcher) {
    if (watcher.minRevision() >= livePosition()) {
      addToLiveGroup(watcher);
      return;
    }
    WatcherGroup group = unsyncedGroupFor(watcher.minRevision());
    group.add(watcher);
    catchUpScheduler.schedule(group);
  }

  /// Removes a canceled watcher.
  void remove(Watcher watcher) {
    WatcherGroup group = watcher.group();
    if (group == null) {
      return;
    }
    if (group == liveGroup && !suspendedWatchers.remove(watcher)) {
      syncedWatchers.remove(watcher);
    }
    group.remove(watcher);
    if (group != liveGroup && group.isEmpty()) {
      removeGroup(group);
    }
  }

  /// Sends the events from the revision that was just matched. If the stream cannot accept them, or
  /// its tenant has had its share, the live group becomes unsynced.
  void deliverLive(WatchEventBatch batch, RevisionBlock block) {
    if (liveGroupSynced && stream.isWithinShare() && stream.isReady()) {
      stream.deliver(batch, block.revision());
    } else {
      markUnsynced(block.revision());
    }
  }

  /// Takes a watcher out of the synced index until the live group has caught up.
  void suspend(Watcher watcher) {
    syncedWatchers.remove(watcher);
    suspendedWatchers.add(watcher);
  }

  /// Keeps suspended watchers out of the synced index for good. From now on, the live group matches
  /// every revision by itself, in its tenant's turns.
  void detach() {
    isDetached = true;
  }

  /// Makes the live group catch up separately from `position`, unless it is already doing so.
  void markUnsynced(long position) {
    if (liveGroupSynced) {
      liveGroupSynced = false;
      liveGroup.skipTo(position);
      catchUpScheduler.schedule(liveGroup);
      stream.updateStats();
    }
  }

  /// Returns the revision that `group` must catch up to: the synced position for the live group,
  /// and the live group's position for the others.
  long targetRevision(WatcherGroup group) {
    return group == liveGroup ? syncedWatchers.position() : livePosition();
  }

  private long livePosition() {
    return liveGroupSynced ? syncedWatchers.position() : liveGroup.position();
  }

  /// Called when `group` has sent everything below its [#targetRevision].
  void onCaughtUp(WatcherGroup group) {
    if (group == liveGroup) {
      liveGroupSynced = true;
      long rejoinMatches = (long) suspendedWatchers.size() * MATCHES_PER_REJOIN;
      if (isDetached || rejoinMatches > stream.shares().maxMatches()) {
        syncedWatchers.addDetached(this);
      } else {
        stream.shares().chargeMatches(stream.owner().tenant(), rejoinMatches);
        suspendedWatchers.forEach(syncedWatchers::add);
        suspendedWatchers.clear();
      }
      return;
    }
    for (Watcher watcher : group.watchers()) {
      watcher.advanceMinRevision(group.position());
      group.remove(watcher);
      addToLiveGroup(watcher);
    }
    removeGroup(group);
  }

  /// Cancels the watchers in `group` that need history below `compactedRevision`. The other
  /// watchers are unaffected.
  void cancelCompacted(WatcherGroup group, long compactedRevision) {
    for (Watcher watcher : group.watchers()) {
      if (Math.max(watcher.minRevision(), group.position()) < compactedRevision) {
        stream.onCompacted(watcher, compactedRevision);
      }
    }
    group.skipTo(Math.max(group.position(), Math.min(compactedRevision, targetRevision(group))));
  }

  /// Called when the stream becomes ready again.
  void onReady() {
    if (!liveGroupSynced) {
      catchUpScheduler.schedule(liveGroup);
    }
    for (WatcherGroup group : unsyncedGroups) {
      catchUpScheduler.schedule(group);
    }
  }

  void close() {
    syncedWatchers.removeDetached(this);
    catchUpScheduler.remove(liveGroup);
    List.copyOf(unsyncedGroups).forEach(this::removeGroup);
    liveGroupSynced = true;
  }

  private void addToLiveGroup(Watcher watcher) {
    liveGroup.add(watcher);
    syncedWatchers.add(watcher);
  }

  private void removeGroup(WatcherGroup group) {
    Invariant.check(unsyncedGroups.remove(group), "unsynced watcher group removed twice");
    catchUpScheduler.remove(group);
  }

  private WatcherGroup unsyncedGroupFor(long revision) {
    for (WatcherGroup group : unsyncedGroups) {
      if (group.position() <= revision && revision - group.position() <= maxSliceEvents) {
        return group;
      }
    }
    if (unsyncedGroups.size() < MAX_UNSYNCED_GROUPS) {
      WatcherGroup group = new WatcherGroup(stream, revision);
      unsyncedGroups.add(group);
      return group;
    }
    WatcherGroup slowest = unsyncedGroups.getFirst();
    for (WatcherGroup group : unsyncedGroups) {
      if (group.position() < slowest.position()) {
        slowest = group;
      }
    }
    if (revision < slowest.position()) {
      slowest.rewindTo(revision);
    }
    return slowest;
  }
}
