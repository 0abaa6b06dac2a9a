package io.kvorum.replica.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.raft.Departure;
import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Shuts down a member that has been removed from the cluster. The member keeps running until the
/// others can make progress without it, for up to one minute (decision 21).
///
/// Thread-safe.
public final class Removal {
  private static final Logger log = LoggerFactory.getLogger(Removal.class);

  /// Long enough for another member to recover from a crash and learn of the removal.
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

  /// @param end called once, when the member should shut down
  public Removal(LongSupplier nanoClock, Runnable end) {
    this.nanoClock = nanoClock;
    this.end = end;
  }

  /// Called when this member has applied its own removal.
  public void applied() {
    synchronized (lock) {
      begin();
      departure.removalApplied();
    }
    endIfDue(nanoClock.getAsLong());
  }

  /// Called when `member` rejects this member as removed. `voters` is the current set of voters.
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

  /// Triggers shutdown if the other members no longer need this one or the grace period has
  /// expired. Called a few times per second.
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
