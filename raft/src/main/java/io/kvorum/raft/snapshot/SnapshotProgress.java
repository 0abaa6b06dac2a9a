package io.kvorum.raft.snapshot;

/// How far a member is with an incoming snapshot.
///
/// @param index the index of the snapshot's last entry
/// @param receivedBytes how much it has, from this attempt and earlier ones
public record SnapshotProgress(Phase phase, long index, long receivedBytes, long totalBytes) {
  /// What the receiver is doing.
  public enum Phase {
    /// It has rejected the latest offer, because the files do not fit.
    NO_SPACE,
    RECEIVING,
    /// It waits for the sender to resume.
    INTERRUPTED,
    VERIFYING
  }

  SnapshotProgress plus(long bytes) {
    return new SnapshotProgress(phase, index, receivedBytes + bytes, totalBytes);
  }

  public long missingBytes() {
    return totalBytes - receivedBytes;
  }
}
