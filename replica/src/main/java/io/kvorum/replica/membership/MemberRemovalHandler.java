package io.kvorum.replica.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.raft.RemovalTracker;
import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Shuts down a member that has been removed from the cluster. The member keeps running until the
/// others can make progress without it, for up to one minute (decision 16).
///
/// Thread-safe.
public final class MemberRemovalHandler {
  private static final Logger log = LoggerFactory.getLogger(MemberRemovalHandler.class);

  /// Long enough for another member to recover from a crash and learn of the removal.
  static final Duration MAX_GRACE_PERIOD = Duration.ofMinutes(1);

  private final LongSupplier nanoClock;
  private final Runnable shutdown;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final RemovalTracker removalTracker = new RemovalTracker();

  @GuardedBy("lock")
  private long startNanos;

  @GuardedBy("lock")
  private boolean isShutDown;

  /// @param shutdown called once, when the member should shut down
  public MemberRemovalHandler(LongSupplier nanoClock, Runnable shutdown) {
    this.nanoClock = nanoClock;
    this.shutdown = shutdown;
  }

  /// Called when this member has applied its own removal.
  public void onRemovalApplied() {
    synchronized (lock) {
      startGracePeriod();
      removalTracker.onRemovalApplied();
    }
    maybeShutDown(nanoClock.getAsLong());
  }

  /// Called when `member` rejects this member because it has been removed. `voters` is the current
  /// set of voters.
  public void onRejectedBy(MemberId member, Set<MemberId> voters) {
    synchronized (lock) {
      startGracePeriod();
      removalTracker.onRejectedBy(member, voters);
    }
    maybeShutDown(nanoClock.getAsLong());
  }

  @GuardedBy("lock")
  private void startGracePeriod() {
    if (!removalTracker.isRemoved()) {
      startNanos = nanoClock.getAsLong();
      log.atWarn()
          .log(
              "the member has been permanently removed from the cluster; its data directory must"
                  + " be removed");
    }
  }

  /// Triggers shutdown if the other members no longer need this one or the grace period has
  /// expired. Called a few times per second.
  public void maybeShutDown(long nowNanos) {
    synchronized (lock) {
      boolean shouldShutDown =
          removalTracker.canExit()
              || (removalTracker.isRemoved()
                  && nowNanos - startNanos >= MAX_GRACE_PERIOD.toNanos());
      if (!shouldShutDown || isShutDown) {
        return;
      }
      isShutDown = true;
    }
    shutdown.run();
  }
}
