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
final class Cohorts {
  /// Watchers that start far apart get separate groups, so that a nearly synced watcher does not
  /// wait for one far behind. At this limit, new watchers join the group that is furthest behind.
  private static final int MAX_LATE_COHORTS = 4;

  private final WatchStream stream;
  private final SyncedWatchers synced;
  private final CatchUp catchUp;
  private final int sliceEvents;
  private final Cohort live;
  private final List<Cohort> late = new ArrayList<>(0);
  private boolean liveIsSynced = true;

  Cohorts(WatchStream stream, SyncedWatchers synced, CatchUp catchUp, int sliceEvents) {
    this.stream = stream;
    this.synced = synced;
    this.catchUp = catchUp;
    this.sliceEvents = sliceEvents;
    this.live = new Cohort(stream, synced.position());
  }

  boolean isSynced() {
    return liveIsSynced;
  }

  /// Returns whether all watchers have caught up to the synced position.
  boolean areCaughtUp() {
    return liveIsSynced && late.isEmpty();
  }

  boolean isCaughtUp(Watcher watcher) {
    return liveIsSynced && watcher.cohort() == live;
  }

  /// Returns the number of watchers that have not caught up.
  int slowWatchers() {
    int slow = liveIsSynced ? 0 : live.size();
    for (Cohort cohort : late) {
      slow += cohort.size();
    }
    return slow;
  }

  int pendingEvents() {
    int events = live.pendingEvents();
    for (Cohort cohort : late) {
      events += cohort.pendingEvents();
    }
    return events;
  }

  /// Adds a new watcher at its start revision.
  void place(Watcher watcher) {
    if (watcher.next() >= livePosition()) {
      joinLive(watcher);
      return;
    }
    Cohort cohort = lateCohortFor(watcher.next());
    cohort.add(watcher);
    catchUp.wake(cohort);
  }

  /// Removes a canceled watcher.
  void remove(Watcher watcher) {
    Cohort cohort = watcher.cohort();
    if (cohort == null) {
      return;
    }
    if (cohort == live) {
      synced.remove(watcher);
    }
    cohort.remove(watcher);
    if (cohort != live && cohort.isEmpty()) {
      retire(cohort);
    }
  }

  /// Sends events from the revision just matched. If the stream cannot accept them, the live group
  /// becomes unsynced.
  void deliverLive(Delivery delivery, RevisionBlock block) {
    if (liveIsSynced && stream.accepts(delivery)) {
      stream.deliver(delivery, block.revision());
      return;
    }
    liveIsSynced = false;
    live.hold(delivery, block);
    catchUp.hold(live);
    stream.report();
  }

  /// Called when the event loop has fallen behind. The live group catches up separately from
  /// `position`.
  void fallBehind(long position) {
    if (liveIsSynced) {
      liveIsSynced = false;
      live.skipTo(position);
      catchUp.wake(live);
    }
  }

  /// Returns the revision that `cohort` must catch up to: the synced position for the live group,
  /// and the live group's position for the others.
  long end(Cohort cohort) {
    return cohort == live ? synced.position() : livePosition();
  }

  private long livePosition() {
    return liveIsSynced ? synced.position() : live.position();
  }

  /// Called when `cohort` has sent everything below its [#end].
  void arrived(Cohort cohort) {
    if (cohort == live) {
      liveIsSynced = true;
      return;
    }
    for (Watcher watcher : stream.watchersOf(cohort)) {
      watcher.raiseNext(cohort.position());
      cohort.remove(watcher);
      joinLive(watcher);
    }
    retire(cohort);
  }

  /// Cancels the watchers in `cohort` that need history below `compacted`. The others continue.
  void cancelBelow(Cohort cohort, long compacted) {
    for (Watcher watcher : stream.watchersOf(cohort)) {
      if (Math.max(watcher.next(), cohort.position()) < compacted) {
        stream.compacted(watcher, compacted);
      }
    }
    cohort.skipTo(Math.max(cohort.position(), Math.min(compacted, end(cohort))));
  }

  /// Called when the stream becomes ready again.
  void ready() {
    if (!liveIsSynced) {
      catchUp.wake(live);
    }
    for (Cohort cohort : late) {
      catchUp.wake(cohort);
    }
  }

  void close() {
    catchUp.forget(live);
    List.copyOf(late).forEach(this::retire);
    liveIsSynced = true;
  }

  private void joinLive(Watcher watcher) {
    live.add(watcher);
    synced.add(watcher);
  }

  private void retire(Cohort cohort) {
    Invariant.check(late.remove(cohort), "unsynced watcher group removed twice");
    catchUp.forget(cohort);
  }

  private Cohort lateCohortFor(long revision) {
    for (Cohort cohort : late) {
      if (cohort.position() <= revision && revision - cohort.position() <= sliceEvents) {
        return cohort;
      }
    }
    if (late.size() < MAX_LATE_COHORTS) {
      Cohort cohort = new Cohort(stream, revision);
      late.add(cohort);
      return cohort;
    }
    Cohort last = late.getFirst();
    for (Cohort cohort : late) {
      if (cohort.position() < last.position()) {
        last = cohort;
      }
    }
    if (revision < last.position()) {
      last.lowerTo(revision);
    }
    return last;
  }
}
