package io.kvorum.raft.snapshot;

import io.kvorum.common.Invariant;
import io.kvorum.raft.membership.MemberId;

/// Identifies an immutable checkpoint.
///
/// @param bootEpoch the boot epoch of the member that created it
/// @param number a sequence number that restarts at 1 on each process start
public record SnapshotId(MemberId sender, long bootEpoch, long number) {
  public SnapshotId {
    Invariant.check(
        bootEpoch > 0 && number > 0,
        "invalid snapshot number %d or boot epoch %d",
        number,
        bootEpoch);
  }
}
