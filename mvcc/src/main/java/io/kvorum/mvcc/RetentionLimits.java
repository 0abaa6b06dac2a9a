package io.kvorum.mvcc;

import java.util.concurrent.atomic.AtomicLong;

/// How far the applier may move the start of the undo window (spec/mvcc.md §11.8). Thread-safe.
///
/// A hold is renewed rather than released, so a reader that disappears cannot leak one.
final class RetentionLimits {
  private static final long NONE = Long.MAX_VALUE;

  private final AtomicLong held = new AtomicLong(NONE);
  private volatile long heldEarlier = NONE;
  private volatile long wanted;
  private volatile long required;

  /// @param keepsHistory whether to keep everything until [#set] is called, or else nothing
  RetentionLimits(boolean keepsHistory) {
    this.wanted = keepsHistory ? -1 : NONE;
    this.required = -1;
  }

  /// @param wantedStart where the window starts unless an earlier revision is held
  /// @param requiredStart the earliest start, whatever is held
  void set(long wantedStart, long requiredStart) {
    wanted = wantedStart;
    required = requiredStart;
  }

  void hold(long revision) {
    held.accumulateAndGet(revision, Math::min);
  }

  /// Ends the holds that have not been renewed since the previous call. Call it from one thread.
  void expireHolds() {
    long renewed;
    do {
      renewed = held.get();
      heldEarlier = renewed;
    } while (!held.compareAndSet(renewed, NONE));
  }

  /// Returns where the window should start.
  long start(long compactedRevision) {
    long oldestHeld = Math.min(held.get(), heldEarlier);
    return Math.min(compactedRevision, Math.max(required, Math.min(wanted, oldestHeld)));
  }
}
