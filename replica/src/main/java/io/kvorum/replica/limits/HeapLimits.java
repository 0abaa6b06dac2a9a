package io.kvorum.replica.limits;

import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftNodeOptions;
import java.time.Duration;

/// Replication, cache and lease limits that scale with the heap size.
///
/// Each limit has its default value at the default heap size of 512 MiB or more, and its minimum at
/// 128 MiB or less. In between, it is interpolated linearly.
///
/// @param heapBytes the heap size reported by [Runtime#maxMemory]
public record HeapLimits(long heapBytes) {
  private static final long MIB = 1L << 20;
  private static final long SMALL_HEAP_BYTES = 128 * MIB;

  /// The JVM reports less than `-Xmx512m`, because it excludes one survivor space.
  private static final long DEFAULT_HEAP_BYTES = 480 * MIB;

  /// The heap footprint of one lease on the leader.
  private static final long LEASE_BYTES = 300;

  /// Heap reserved for requests and replication, and unavailable to leases.
  private static final long RESERVED_BYTES = 96 * MIB;

  public static HeapLimits forCurrentJvm() {
    return new HeapLimits(Runtime.getRuntime().maxMemory());
  }

  /// Returns whether the heap is large enough for all limits at their minimums, which requires
  /// `-Xmx128m`. The JVM reports up to an eighth less.
  public boolean isSupported() {
    return heapBytes >= SMALL_HEAP_BYTES / 8 * 7;
  }

  /// Scales the byte limits of the Raft node.
  public RaftNodeOptions raftOptions(MemberId self, RaftOptions core, Duration tick) {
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
                scale(
                    26 * MIB,
                    limits.uncommittedBytes()), // what three members can admit concurrently
                scale(12 * MIB, limits.applyBytes()),
                limits.pendingReads(),
                limits.outstandingWrites(),
                scale(2 * MIB, limits.writeBytes())),
            new RaftOptions.Retention(
                core.retention().entries(), scale(4 * MIB, core.retention().bytes())));
    RaftNodeOptions node = RaftNodeOptions.of(self, scaled, tick);
    return new RaftNodeOptions(
        self, scaled, tick, node.inboxEntries(), scale(12 * MIB, node.inboxBytes()));
  }

  /// Scales the limits of the watch hub.
  public WatchLimits watchLimits() {
    WatchLimits defaults = WatchLimits.DEFAULT;
    WatchLimits.Ring ring = defaults.ring();
    WatchLimits.LargeRevision largeRevision = defaults.largeRevision();
    return new WatchLimits(
        new WatchLimits.Ring(
            scaleCacheSize(ring.maxBytes()),
            ring.maxRevisions(),
            scaleCacheSize(ring.maxBlockBytes())),
        new WatchLimits.Slice(
            defaults.slice().maxEvents(), scaleCacheSize(defaults.slice().maxBytes())),
        new WatchLimits.LargeRevision(
            scaleCacheSize(largeRevision.bufferBytes()),
            scaleCacheSize(largeRevision.chunkBytes())),
        scaleCacheSize(defaults.maxPendingBytes()),
        defaults.runBudget());
  }

  /// Scales a cache size, down to a minimum of one eighth.
  public long scaleCacheSize(long defaultBytes) {
    return scale(defaultBytes / 8, defaultBytes);
  }

  /// Returns the lease count at which this member rejects new grants. Leases can use 3/8 of the
  /// heap above 96 MiB, and at least 1/16 of the total.
  public long maxLeases() {
    return Math.max(heapBytes / 16, (heapBytes - RESERVED_BYTES) / 8 * 3) / LEASE_BYTES;
  }

  /// Returns the estimated size of all users and roles at which this member rejects new ones.
  public long maxAuthBytes() {
    return heapBytes / 12;
  }

  private long scale(long minimum, long defaults) {
    long span = DEFAULT_HEAP_BYTES - SMALL_HEAP_BYTES;
    long excess = Math.clamp(heapBytes - SMALL_HEAP_BYTES, 0, span);
    return minimum + (defaults - minimum) * excess / span;
  }
}
