package io.kvorum.replica.data;

import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerConnectionTracker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;

/// Keeps the log entries that a connected follower lacks, as long as they are smaller than the
/// snapshot that it would otherwise need (raft-S10). Raft's own retention is only a few megabytes
/// on a small heap. Confined to the `state-files` thread.
final class LogRetention {
  private static final int MIN_FLUSHES = 2;

  /// Bounds the disk space that a slow follower can hold.
  private static final int MAX_FLUSHES = 10;

  private final PeerConnectionTracker connections;
  private final Deque<Long> flushedIndexes = new ArrayDeque<>();

  LogRetention(PeerConnectionTracker connections) {
    this.connections = connections;
  }

  /// Returns the index through which the log may be discarded, now that the store has been flushed
  /// through `durableIndex`.
  long onFlush(long durableIndex, long storeBytes, Map<MemberId, Long> matchIndexes) {
    flushedIndexes.addFirst(durableIndex);
    if (flushedIndexes.size() > MAX_FLUSHES + 1) {
      flushedIndexes.removeLast();
    }
    int flushes =
        Math.clamp(storeBytes / StoreOptions.DEFAULT_FLUSH_BYTES, MIN_FLUSHES, MAX_FLUSHES);
    long oldestIndex = flushedIndexes.stream().skip(flushes).findFirst().orElse(0L);
    return matchIndexes.entrySet().stream()
        .filter(follower -> connections.uptime(follower.getKey()).isPresent())
        .mapToLong(Map.Entry::getValue)
        .filter(matchIndex -> matchIndex >= oldestIndex)
        .reduce(durableIndex, Math::min);
  }
}
