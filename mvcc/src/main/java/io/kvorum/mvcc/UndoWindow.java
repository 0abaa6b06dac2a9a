package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StateRecord;

/// The compacted history that this member keeps for the admin API (decision 25). It starts at the
/// *retained revision*, and ends at the compacted one. Thread-safe.
public final class UndoWindow {
  private final MvccStore store;
  private final RetentionLimits limits;
  private final DbMaintenance maintenance;

  UndoWindow(MvccStore store, RetentionLimits limits, DbMaintenance maintenance) {
    this.store = store;
    this.limits = limits;
    this.maintenance = maintenance;
  }

  /// Returns the oldest revision that a [VersionReader] can read, or −1 if that is all of them.
  public long start() {
    return store.retainedRevision();
  }

  /// Returns the size of the replaced versions in the window, counted as for the quota.
  public long bytes() {
    return store.publishedRecord().undoWindowBytes();
  }

  /// Sets where the window starts, as far as compactions allow, now and in the future. What
  /// precedes that is reclaimed in the background. The start never moves back.
  ///
  /// @param wanted the start, unless an earlier revision is [held][#hold]
  /// @param required the earliest start, whatever is held
  public void trim(long wanted, long required) {
    limits.set(wanted, required);
    StateRecord state = store.publishedRecord();
    if (limits.start(state.compactedRevision()) > state.retention().revision()) {
      maintenance.compactAfterCommit();
    }
  }

  /// Keeps `revision` in the window until [#expireHolds] has been called twice.
  public void hold(long revision) {
    limits.hold(revision);
  }

  /// Ends the holds that have not been renewed since the previous call. Call it from one thread.
  public void expireHolds() {
    limits.expireHolds();
  }
}
