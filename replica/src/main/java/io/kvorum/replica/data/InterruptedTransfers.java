package io.kvorum.replica.data;

import io.kvorum.common.DiskBudget;
import io.kvorum.raft.membership.MemberId;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.function.ObjLongConsumer;

/// Decides which interrupted snapshot transfers to keep resumable (raft-S9). Each holds a
/// checkpoint and the log after it, so it is given up once that log is larger than a new snapshot
/// would be, or the disk is needed. Thread-safe.
final class InterruptedTransfers {
  private final LongUnaryOperator logBytesAfter;
  private final long minLogBytes;
  private final ObjLongConsumer<MemberId> onInstalled;
  private final Map<MemberId, Long> indexes = new TreeMap<>();
  private boolean isDiskNeeded;

  /// @param minLogBytes the log that is worth holding, however small the snapshot is
  /// @param onInstalled told of a peer that has reached the snapshot's index after all. A
  ///   connection that breaks during the verification does not stop the receiver
  InterruptedTransfers(
      LongUnaryOperator logBytesAfter, long minLogBytes, ObjLongConsumer<MemberId> onInstalled) {
    this.logBytesAfter = logBytesAfter;
    this.minLogBytes = minLogBytes;
    this.onInstalled = onInstalled;
  }

  synchronized void add(MemberId peer, long index) {
    indexes.put(peer, index);
  }

  synchronized void clear() {
    indexes.clear();
  }

  /// @param disk the space on the checkpoints' disk
  synchronized void onReports(
      Collection<MemberId> members, Map<MemberId, Long> peerIndexes, DiskSpace disk) {
    isDiskNeeded =
        disk.isKnown() && disk.freeBytes() < DiskBudget.headroomBytes(disk.reserveBytes());
    indexes.keySet().retainAll(members);
    peerIndexes.forEach((peer, peerIndex) -> {
      Long index = indexes.get(peer);
      if (index != null && peerIndex >= index) {
        onInstalled.accept(peer, index);
        indexes.remove(peer);
      }
    });
  }

  synchronized boolean isDiskNeeded() {
    return isDiskNeeded;
  }

  synchronized boolean isWorthResuming(MemberId peer, long index, long sizeBytes) {
    return !isDiskNeeded
        && indexes.getOrDefault(peer, -1L) == index
        && logBytesAfter.applyAsLong(index) <= Math.max(sizeBytes, minLogBytes);
  }
}
