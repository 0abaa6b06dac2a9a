package io.kvorum.replica.data;

import io.kvorum.common.DiskBudget;
import io.kvorum.raft.membership.MemberId;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/// Decides how much of the log to keep for the peers that lack it (raft-S10, decision 10). Raft's
/// own retention is only a few megabytes. Every member does this, because any can be the leader by
/// the time that a peer returns. Thread-safe.
///
/// The entries that a peer lacks are kept while they are smaller than the snapshot that it would
/// otherwise need. That is not enough for a peer that has just been sent one. If the transfer of a
/// 100 MB store has taken so long that 600 MB were written meanwhile, another would take as long,
/// and end in the same place. Such a peer gets an *allowance* of twice what it lacked on delivery.
/// It loses the allowance when it has caught up, or when it exceeds that too, in which case it is
/// down or slower than the writes. No timeout is involved, so none assumes a small store.
final class LogRetention {
  private final Sources sources;
  private final LogRetentionLimits limits;
  private final boolean isShortLog;
  private final Map<MemberId, Peer> peers = new TreeMap<>();

  /// @param bytesAfter the size of the entries after an index, or [Long#MAX_VALUE] if the log no
  ///   longer has them all
  record Sources(
      LongUnaryOperator bytesAfter, LongSupplier storeBytes, Predicate<MemberId> isConnected) {}

  private static final class Peer {
    /// The peer has the entries up to here. This trails its reports by one, because a crash can
    /// undo the entries that it had applied last.
    long index;

    long reportedIndex;

    /// The index of the latest snapshot that was delivered to it. Its reports are older until it
    /// has installed that.
    long snapshotIndex;

    long allowanceBytes;

    Peer(long index) {
      this.index = index;
      this.reportedIndex = index;
    }
  }

  /// @param isShortLog whether the operator has asked for one, so that the store's size grants
  ///   nothing
  LogRetention(Sources sources, LogRetentionLimits limits, boolean isShortLog) {
    this.sources = sources;
    this.limits = limits;
    this.isShortLog = isShortLog;
  }

  /// Sets the other members. Until a new one reports, it is assumed to be at `initialIndex`.
  synchronized void setPeers(Collection<MemberId> ids, long initialIndex) {
    peers.keySet().retainAll(ids);
    ids.forEach(id -> peers.computeIfAbsent(id, unused -> new Peer(initialIndex)));
  }

  /// @param index the last entry that the peer has applied or acknowledged
  synchronized void onReport(MemberId id, long index) {
    Peer peer = peers.get(id);
    if (peer != null) {
      peer.index = Math.min(peer.reportedIndex, index);
      peer.reportedIndex = index;
    }
  }

  synchronized void onSnapshotDelivered(MemberId id, long index) {
    Peer peer = peers.get(id);
    long lackingBytes = sources.bytesAfter().applyAsLong(index);
    if (peer != null && lackingBytes != Long.MAX_VALUE) {
      peer.snapshotIndex = index;
      peer.allowanceBytes = 2 * lackingBytes;
    }
  }

  /// Returns the index through which the log may be discarded.
  ///
  /// @param durableIndex the index through which the store has been flushed
  /// @param pinnedIndex that of the oldest snapshot that is being sent, if it is lower
  /// @param disk the space on the log's disk
  synchronized long discardIndex(long durableIndex, long pinnedIndex, DiskSpace disk) {
    long discardIndex = durableIndex;
    long oldestIndex = Math.min(durableIndex, pinnedIndex);
    if (fits(oldestIndex, durableIndex, disk) || fitsAfterSnapshot(oldestIndex, disk)) {
      discardIndex = oldestIndex;
    }
    for (Map.Entry<MemberId, Peer> entry : peers.entrySet()) {
      Peer peer = entry.getValue();
      long index = Math.max(peer.index, peer.snapshotIndex);
      if (isWorthKeeping(entry.getKey(), peer, index)
          && (fits(index, durableIndex, disk)
              || (peer.allowanceBytes > 0 && fitsAfterSnapshot(index, disk)))) {
        discardIndex = Math.min(discardIndex, index);
      }
    }
    return discardIndex;
  }

  private boolean isWorthKeeping(MemberId id, Peer peer, long index) {
    long lackingBytes = sources.bytesAfter().applyAsLong(index);
    long storeBytes =
        isShortLog ? -1 : Math.min(sources.storeBytes().getAsLong(), limits.maxBytes());
    long limitBytes =
        sources.isConnected().test(id) ? Math.max(storeBytes, limits.minBytes()) : storeBytes;
    boolean isWorthKeeping = lackingBytes <= limitBytes + peer.allowanceBytes;
    // What a peer lacks grows between its reports, so being just within the limit is not enough.
    boolean hasCaughtUp = lackingBytes <= Math.min(limitBytes / 2, peer.allowanceBytes / 4);
    if (!isWorthKeeping || hasCaughtUp) {
      peer.allowanceBytes = 0;
    }
    return isWorthKeeping;
  }

  /// The retained entries may take half of the space that nothing else needs, so as much as is
  /// still spare. One segment costs nothing, because the log keeps a spare.
  private boolean fits(long index, long durableIndex, DiskSpace disk) {
    long bytes = sources.bytesAfter().applyAsLong(index);
    if (bytes == Long.MAX_VALUE) {
      return false;
    }
    long retainedBytes = bytes - Math.min(bytes, sources.bytesAfter().applyAsLong(durableIndex));
    long spareBytes = disk.freeBytes() - DiskBudget.headroomBytes(disk.reserveBytes());
    return !disk.isKnown() || retainedBytes <= Math.max(spareBytes, limits.segmentBytes());
  }

  /// Without the entries after it, a snapshot is useless, and so would be the next one. So they are
  /// kept until the disk is about to be nearly full.
  private boolean fitsAfterSnapshot(long index, DiskSpace disk) {
    return sources.bytesAfter().applyAsLong(index) != Long.MAX_VALUE
        && disk.freeBytes() > disk.reserveBytes() + disk.reserveBytes() / 8;
  }
}
