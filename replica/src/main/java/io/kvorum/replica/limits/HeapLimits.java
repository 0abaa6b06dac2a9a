package io.kvorum.replica.limits;

import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftNodeOptions;
import java.time.Duration;

/// The limits of replication, caches and leases that depend on the size of the heap.
///
/// A limit has its standard value on the default heap of 512 MiB and above, and a minimum on a heap
/// of 128 MiB and below. In between it is interpolated.
///
/// @param heapBytes as [Runtime#maxMemory] reports it
public record HeapLimits(long heapBytes) {
  private static final long MIB = 1L << 20;
  private static final long SMALL_HEAP_BYTES = 128 * MIB;

  /// The JVM reports less than `-Xmx512m`, because it leaves out a survivor space.
  private static final long DEFAULT_HEAP_BYTES = 480 * MIB;

  /// The heap that one lease takes on the leader.
  private static final long LEASE_BYTES = 300;

  /// The part of the heap that is set aside for requests and replication before leases get a share.
  private static final long NOT_FOR_LEASES_BYTES = 96 * MIB;

  public static HeapLimits ofProcess() {
    return new HeapLimits(Runtime.getRuntime().maxMemory());
  }

  /// Scales the byte limits of the Raft node.
  public RaftNodeOptions raft(MemberId self, RaftOptions core, Duration tick) {
    RaftOptions.Replication replication = core.replication();
    RaftOptions.Limits limits = core.limits();
    RaftOptions scaled =
        new RaftOptions(
            core.election(),
            new RaftOptions.Replication(
                replication.appendBytes(),
                replication.windowMessages(),
                scale(2 * MIB, replication.windowBytes())),
            new RaftOptions.Limits(
                scale(26 * MIB, limits.uncommittedBytes()), // what three members admit at a time
                scale(12 * MIB, limits.applyBytes()),
                limits.pendingReads(),
                limits.outstandingWrites(),
                scale(2 * MIB, limits.writeBytes())),
            new RaftOptions.Tail(core.tail().entries(), scale(4 * MIB, core.tail().bytes())));
    RaftNodeOptions node = RaftNodeOptions.of(self, scaled, tick);
    return new RaftNodeOptions(
        self, scaled, tick, node.inboxEntries(), scale(12 * MIB, node.inboxBytes()));
  }

  /// Scales the limits of the watch hub.
  public WatchLimits watches() {
    WatchLimits standard = WatchLimits.STANDARD;
    WatchLimits.Ring ring = standard.ring();
    WatchLimits.Large large = standard.large();
    return new WatchLimits(
        new WatchLimits.Ring(cache(ring.bytes()), ring.revisions(), cache(ring.blockBytes())),
        new WatchLimits.Slice(standard.slice().events(), cache(standard.slice().bytes())),
        new WatchLimits.Large(
            cache(large.foundBytes()), cache(large.pieceBytes()), large.deliveries()),
        cache(standard.heldBytes()),
        standard.turn());
  }

  /// Scales the size of a cache, down to an eighth.
  public long cache(long standardBytes) {
    return scale(standardBytes / 8, standardBytes);
  }

  /// The number of leases at which this member rejects further grants. They take 3/8 of the heap
  /// above 96 MiB, but at least 1/16 of the heap.
  public long maxLeases() {
    return Math.max(heapBytes / 16, (heapBytes - NOT_FOR_LEASES_BYTES) / 8 * 3) / LEASE_BYTES;
  }

  private long scale(long minimum, long standard) {
    long span = DEFAULT_HEAP_BYTES - SMALL_HEAP_BYTES;
    long above = Math.clamp(heapBytes - SMALL_HEAP_BYTES, 0, span);
    return minimum + (standard - minimum) * above / span;
  }
}
