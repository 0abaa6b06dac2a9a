package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StateRecord;

/// The compacted history that this member keeps for the admin API (decision 25). It starts at the
/// *retained revision*, and ends at the compacted one. Thread-safe.
public final class UndoWindow {
  /// A window of this size is small beside any store.
  private static final long SMALL_BYTES = 16L << 20;

  private static final int SMALL_DIVISOR = 4;

  private final MvccStore store;
  private final RetentionLimits limits;
  private final DbMaintenance maintenance;
  private volatile long neededByPeers = Long.MAX_VALUE;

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

  /// Returns whether a window is small enough to go along with a snapshot of its store.
  public static boolean isSmall(long windowBytes, long storeBytes) {
    return windowBytes <= Math.max(SMALL_BYTES, storeBytes / SMALL_DIVISOR);
  }

  /// Returns where the window should start in a snapshot for a member that has room for it.
  public long startInSnapshots() {
    return isSmall(bytes(), store.sizeBytes())
        ? start()
        : Math.min(neededByPeers, store.compactedRevision());
  }

  /// Has snapshots include the window from `revision` on, however large it is, unless the receiver
  /// has no room. Replaces the previous call.
  public void includeInSnapshots(long revision) {
    neededByPeers = revision;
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
