package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;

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
/// not match cost the stream nothing.
final class StreamWatcherGroups {
  /// Watchers that start far apart get separate groups, so that a nearly synced watcher does not
  /// wait for one that is far behind. Once this limit is reached, new watchers join the group that
  /// is furthest behind.
  private static final int MAX_UNSYNCED_GROUPS = 4;

  private final WatchStream stream;
  private final SyncedWatchers synced;
  private final CatchUpScheduler catchUpScheduler;
  private final int sliceEvents;
  private final WatcherGroup live;
  private final List<WatcherGroup> unsynced = new ArrayList<>(0);
  private boolean liveIsSynced = true;

  StreamWatcherGroups(
      WatchStream stream,
      SyncedWatchers synced,
      CatchUpScheduler catchUpScheduler,
      int sliceEvents) {
    this.stream = stream;
    this.synced = synced;
    this.catchUpScheduler = catchUpScheduler;
    this.sliceEvents = sliceEvents;
    this.live = new WatcherGroup(stream, synced.position());
  }

  boolean isSynced() {
    return liveIsSynced;
  }

  /// Returns whether all watchers have caught up to the synced position.
  boolean allCaughtUp() {
    return liveIsSynced && unsynced.isEmpty();
  }

  boolean isCaughtUp(Watcher watcher) {
    return liveIsSynced && watcher.group() == live;
  }

  /// Returns the number of watchers that have not caught up.
  int slowWatchers() {
    int slow = liveIsSynced ? 0 : live.size();
    for (WatcherGroup group : unsynced) {
      slow += group.size();
    }
    return slow;
  }

  int pendingEvents() {
    int events = live.pendingEvents();
    for (WatcherGroup group : unsynced) {
      events += group.pendingEvents();
    }
    return events;
  }

  /// Adds a new watcher at its start revision.
  void add(Watcher watcher) {
    if (watcher.minRevision() >= livePosition()) {
      joinLive(watcher);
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
    if (group == live) {
      synced.remove(watcher);
    }
    group.remove(watcher);
    if (group != live && group.isEmpty()) {
      removeGroup(group);
    }
  }

  /// Sends the events from the revision that was just matched. If the stream cannot accept them,
  /// the live group becomes unsynced.
  void deliverLive(WatchEventBatch batch, RevisionBlock block) {
    if (liveIsSynced && stream.accepts(batch)) {
      stream.deliver(batch, block.revision());
      return;
    }
    liveIsSynced = false;
    live.defer(batch, block);
    catchUpScheduler.trackPending(live);
    stream.updateStats();
  }

  /// Called when the event loop has fallen behind. The live group catches up separately from
  /// `position`.
  void markUnsynced(long position) {
    if (liveIsSynced) {
      liveIsSynced = false;
      live.skipTo(position);
      catchUpScheduler.schedule(live);
    }
  }

  /// Returns the revision that `group` must catch up to: the synced position for the live group,
  /// and the live group's position for the others.
  long targetRevision(WatcherGroup group) {
    return group == live ? synced.position() : livePosition();
  }

  private long livePosition() {
    return liveIsSynced ? synced.position() : live.position();
  }

  /// Called when `group` has sent everything below its [#targetRevision].
  void onCaughtUp(WatcherGroup group) {
    if (group == live) {
      liveIsSynced = true;
      return;
    }
    for (Watcher watcher : stream.watchersOf(group)) {
      watcher.advanceMinRevision(group.position());
      group.remove(watcher);
      joinLive(watcher);
    }
    removeGroup(group);
  }

  /// Cancels the watchers in `group` that need history below `compacted`. The other watchers are
  /// unaffected.
  void cancelBelow(WatcherGroup group, long compacted) {
    for (Watcher watcher : stream.watchersOf(group)) {
      if (Math.max(watcher.minRevision(), group.position()) < compacted) {
        stream.onCompacted(watcher, compacted);
      }
    }
    group.skipTo(Math.max(group.position(), Math.min(compacted, targetRevision(group))));
  }

  /// Called when the stream becomes ready again.
  void onReady() {
    if (!liveIsSynced) {
      catchUpScheduler.schedule(live);
    }
    for (WatcherGroup group : unsynced) {
      catchUpScheduler.schedule(group);
    }
  }

  void close() {
    catchUpScheduler.remove(live);
    List.copyOf(unsynced).forEach(this::removeGroup);
    liveIsSynced = true;
  }

  private void joinLive(Watcher watcher) {
    live.add(watcher);
    synced.add(watcher);
  }

  private void removeGroup(WatcherGroup group) {
    Invariant.check(unsynced.remove(group), "unsynced watcher group removed twice");
    catchUpScheduler.remove(group);
  }

  private WatcherGroup unsyncedGroupFor(long revision) {
    for (WatcherGroup group : unsynced) {
      if (group.position() <= revision && revision - group.position() <= sliceEvents) {
        return group;
      }
    }
    if (unsynced.size() < MAX_UNSYNCED_GROUPS) {
      WatcherGroup group = new WatcherGroup(stream, revision);
      unsynced.add(group);
      return group;
    }
    WatcherGroup slowest = unsynced.getFirst();
    for (WatcherGroup group : unsynced) {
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
