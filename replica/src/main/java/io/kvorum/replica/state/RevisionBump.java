package io.kvorum.replica.state;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.StoreRebase;

/// Skips revisions that may belong to lost writes, and compacts the history, after a restore, a
/// forced recovery, or an unverified promotion. A client that has seen such a write then gets an
/// error and relists, and no fencing token repeats.
public final class RevisionBump {
  /// More than a cluster uses in a day at 10,000 writes per second.
  public static final long DEFAULT = 1_000_000_000;

  /// Lower than [#DEFAULT], so that a backup from before a forced recovery, which is the way back
  /// from it, is restored beyond the revisions that the forced cluster has used.
  public static final long FORCED_DEFAULT = DEFAULT / 2;

  /// Leaves the revision far from overflowing.
  public static final long MAX = 1L << 60;

  private RevisionBump() {}

  /// Makes `revision`, which must be in the future, both the current and the compacted revision.
  public static void skipTo(long revision, ApplyBatch batch) {
    StoreRebase rebase = batch.rebase();
    rebase.begin(revision);
    rebase.finish();
  }
}
