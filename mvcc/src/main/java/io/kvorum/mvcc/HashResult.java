package io.kvorum.mvcc;

/// A hash of the client-visible state at `revision`. Healthy members agree on it for a given
/// revision and compact revision.
///
/// @param compactRevision −1 before the first compaction
public record HashResult(int hash, long compactRevision, long revision) {
  @Override
  public String toString() {
    return hash + " at revision " + revision + " (compacted at " + compactRevision + ")";
  }
}
