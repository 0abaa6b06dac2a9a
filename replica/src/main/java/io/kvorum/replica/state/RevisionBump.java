package io.kvorum.replica.state;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.StoreRebase;
import java.time.Instant;

/// Skips revisions that may belong to lost writes, and compacts the history, after a restore, a
/// forced recovery, or an unverified promotion (decision 18). A client that has seen such a write
/// then gets an error and relists, and no fencing token repeats.
///
/// **The problem.** The data that a cluster recovers from cannot tell which revisions were used
/// later. Adding a constant does not help: a file that is restored twice gets the same revisions
/// twice, and an older file gets lower ones than the cluster that it replaces.
///
/// **The idea.** The clock is the one thing that all recoveries share. It defines a *floor* that
/// rises by 100,000 revisions per second, which is more than any cluster writes for long. A cluster
/// that starts at the floor thus stays below it ever after, and the next recovery, which starts at
/// the floor too, is beyond all that it has issued.
///
/// **An example.** A file with revision 70 is restored at noon, and the cluster starts at the floor
/// F. It takes 5,000 writes. At 12:01, the same file is restored again, and starts at F +
/// 6,000,000.
public final class RevisionBump {
  /// The amount that a recovery adds unless it is given another. The floor does the rest.
  public static final long DEFAULT = 1;

  /// The largest amount. It leaves the revision far from overflowing.
  public static final long MAX = 1L << 60;

  /// Much less could be outrun by a busy cluster. Much more would soon reach [#MAX_FLOOR].
  private static final long REVISIONS_PER_MILLI = 100;

  private static final long EPOCH_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  /// Lua prints only 14 digits of a number, so its clients need revisions below 10^14. The floor
  /// gets here in 2054, or at once on a clock that is far ahead.
  private static final long MAX_FLOOR = 90_000_000_000_000L;

  /// What is added if the floor is of no help. It is more than a day's worth at 10,000 writes per
  /// second.
  private static final long FALLBACK = 1_000_000_000;

  private RevisionBump() {}

  /// Returns the floor at a time.
  public static long floor(long timeMillis) {
    return Math.clamp(timeMillis - EPOCH_MILLIS, 0, MAX_FLOOR / REVISIONS_PER_MILLI)
        * REVISIONS_PER_MILLI;
  }

  /// Returns the revision at which a cluster continues, which is the floor. If `minimum` has
  /// reached that, because the clock is behind or an operator has chosen a huge amount, the result
  /// is a billion beyond `minimum` instead.
  ///
  /// @param minimum the recovered revision, plus the amount that was asked for
  public static long target(long minimum, long timeMillis) {
    long floor = floor(timeMillis);
    return minimum < floor ? floor : minimum + FALLBACK;
  }

  /// Makes `revision`, which must be in the future, both the current and the compacted revision,
  /// and ends the undo window.
  public static void skipTo(long revision, ApplyBatch batch) {
    StoreRebase rebase = batch.rebase();
    rebase.begin(revision);
    rebase.finish();
  }
}
