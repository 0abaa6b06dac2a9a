package io.kvorum.replica.data;

import io.kvorum.raft.PeerProgress;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;

/// Keeps the log entries that a connected follower is still receiving (raft-S10). Raft's own
/// retention is only a few megabytes on a small heap, so a follower that is a second behind would
/// otherwise need a snapshot. Confined to the `state-files` thread.
final class LogRetention {
  /// Bounds the disk space that a slow follower can hold.
  private static final int MAX_RETAINED_FLUSHES = 2;

  private final Deque<Long> flushedIndexes = new ArrayDeque<>();

  /// Returns the index through which the log may be discarded, now that the store has been flushed
  /// through `durableIndex`.
  long onFlush(long durableIndex, Collection<PeerProgress> followers) {
    flushedIndexes.addLast(durableIndex);
    long oldestIndex =
        flushedIndexes.size() > MAX_RETAINED_FLUSHES ? flushedIndexes.removeFirst() : 0;
    return followers.stream()
        .filter(follower -> follower.mode() == PeerProgress.Mode.REPLICATE)
        .mapToLong(PeerProgress::matchIndex)
        .filter(matchIndex -> matchIndex >= oldestIndex)
        .reduce(durableIndex, Math::min);
  }
}
