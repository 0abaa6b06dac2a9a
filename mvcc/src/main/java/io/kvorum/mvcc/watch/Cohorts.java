package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;
import java.util.ArrayList;
import java.util.List;

/// The positions of one stream. Its *live* watchers follow the newest revisions as fast as the
/// stream accepts them. A few *late* cohorts still read the past, and join the live watchers when
/// they arrive there.
///
/// ```
///            late cohorts                      live cohort        synced position = present
///  ─────●──────────●───────────────────────────────●─────────────────────●──▶ revisions
///       └──────────┴── join when they arrive ──────▶└── synced when it ──▶┘
/// ```
///
/// While the live cohort is synced, its position is that of [SyncedWatchers], and a revision costs
/// the stream nothing unless it matches.
final class Cohorts {
  /// Watchers that start far apart get a cohort each, so that the near one need not wait for the
  /// far one. Once there are this many cohorts, further watchers share the one that is furthest
  /// behind.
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

  /// Whether every watcher has got everything below the synced position.
  boolean areCaughtUp() {
    return liveIsSynced && late.isEmpty();
  }

  boolean isCaughtUp(Watcher watcher) {
    return liveIsSynced && watcher.cohort() == live;
  }

  /// How many watchers are not caught up.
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

  /// Adds a new watcher at the revision with which it starts.
  void place(Watcher watcher) {
    if (watcher.next() >= livePosition()) {
      joinLive(watcher);
      return;
    }
    Cohort cohort = lateCohortFor(watcher.next());
    cohort.add(watcher);
    catchUp.wake(cohort);
  }

  /// Removes a watcher that has ended.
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

  /// Sends events of the revision that was just matched. If the stream does not accept them, the
  /// live cohort is no longer synced.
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

  /// The event loop has fallen behind. The live cohort continues on its own from `position`.
  void fallBehind(long position) {
    if (liveIsSynced) {
      liveIsSynced = false;
      live.skipTo(position);
      catchUp.wake(live);
    }
  }

  /// The revision at which `cohort` has nothing more to read. For the live cohort this is the
  /// synced position, for a late one the position of the live cohort.
  long end(Cohort cohort) {
    return cohort == live ? synced.position() : livePosition();
  }

  private long livePosition() {
    return liveIsSynced ? synced.position() : live.position();
  }

  /// `cohort` has sent everything below its [#end].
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

  /// History below `compacted` is deleted. The watchers of `cohort` that need it end, the others
  /// continue.
  void cancelBelow(Cohort cohort, long compacted) {
    for (Watcher watcher : stream.watchersOf(cohort)) {
      if (Math.max(watcher.next(), cohort.position()) < compacted) {
        stream.compacted(watcher, compacted);
      }
    }
    cohort.skipTo(Math.max(cohort.position(), Math.min(compacted, end(cohort))));
  }

  /// The stream accepts events again.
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
    Invariant.check(late.remove(cohort), "a late cohort is retired twice");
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
