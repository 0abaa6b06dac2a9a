package io.kvorum.replica.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.raft.Departure;
import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Ends a member that was removed from its cluster. The member stays until the others can go on
/// without it, but no longer than a minute (decision 21).
///
/// Safe for any thread.
public final class Removal {
  private static final Logger log = LoggerFactory.getLogger(Removal.class);

  /// Long enough for another member to restart after a crash and to learn of the removal.
  static final Duration LONGEST_STAY = Duration.ofMinutes(1);

  private final LongSupplier nanoClock;
  private final Runnable end;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final Departure departure = new Departure();

  @GuardedBy("lock")
  private long begunNanos;

  @GuardedBy("lock")
  private boolean hasEnded;

  /// @param end called once, when the member should end
  public Removal(LongSupplier nanoClock, Runnable end) {
    this.nanoClock = nanoClock;
    this.end = end;
  }

  /// Records that this member has applied its own removal.
  public void applied() {
    synchronized (lock) {
      begin();
      departure.removalApplied();
    }
    endIfDue(nanoClock.getAsLong());
  }

  /// Records that `member` refuses this one because it was removed from the cluster, in which
  /// `voters` now vote.
  public void refusedBy(MemberId member, Set<MemberId> voters) {
    synchronized (lock) {
      begin();
      departure.refusedBy(member, voters);
    }
    endIfDue(nanoClock.getAsLong());
  }

  @GuardedBy("lock")
  private void begin() {
    if (!departure.hasBegun()) {
      begunNanos = nanoClock.getAsLong();
      log.atWarn()
          .log(
              "the member has been permanently removed from the cluster; its data directory must"
                  + " be removed");
    }
  }

  /// Ends the member if the others no longer need it or its time is up. Called a few times per
  /// second.
  public void endIfDue(long nowNanos) {
    synchronized (lock) {
      boolean isDue =
          departure.isComplete()
              || (departure.hasBegun() && nowNanos - begunNanos >= LONGEST_STAY.toNanos());
      if (!isDue || hasEnded) {
        return;
      }
      hasEnded = true;
    }
    end.run();
  }
}
