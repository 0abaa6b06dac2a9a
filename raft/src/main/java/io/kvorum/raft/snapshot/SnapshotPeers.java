package io.kvorum.raft.snapshot;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;

/// What a sender knows about the receivers. It takes the place of timeouts that would limit the
/// size of a snapshot. Methods are called on any thread, and must not block.
public interface SnapshotPeers {
  /// Whether the message connection to `peer` has been up for all of `duration`. That connection is
  /// pinged, so such a peer is busy rather than gone.
  boolean hasBeenUpFor(MemberId peer, Duration duration);

  /// Reports that the transfer of the checkpoint at `index` has failed.
  void onInterrupted(MemberId peer, long index);

  /// Whether this member is so short of disk space that no transfer can be resumed.
  boolean isDiskNeeded();

  /// Whether to keep a checkpoint, and the log after it, for a peer whose transfer has failed.
  boolean isWorthResuming(MemberId peer, long index, long sizeBytes);
}
