package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;

/// Memory and work limits for the watch hub.
///
/// @param maxPendingBytes the per-event-loop limit on matched events buffered for streams that are
///   not ready; beyond it, the oldest are dropped and reread later
public record WatchLimits(
    Ring ring,
    Slice slice,
    LargeRevision largeRevision,
    long maxPendingBytes,
    RunBudget runBudget) {
  private static final int MAX_REVISIONS_PER_RESPONSE = 1_000;
  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;

  /// Defaults suited to a small heap. All event loops share a 16 MiB ring buffer. Each loop can
  /// buffer 8 MiB of pending events, read two slices concurrently, and, for large revisions, buffer
  /// 4 MiB per sizing pass.
  public static final WatchLimits DEFAULT =
      new WatchLimits(
          new Ring(16 * MIB, 1 << 15, 4 * MIB),
          new Slice(1_000, 4 * MIB),
          new LargeRevision(4 * MIB, 512 * KIB),
          8 * MIB,
          new RunBudget(256, 16, 4 * MIB));

  public WatchLimits {
    Invariant.check(maxPendingBytes > 0, "invalid pending event limit: %d bytes", maxPendingBytes);
  }

  /// Limits for the shared ring buffer of recent revisions. Watchers further behind read from the
  /// store.
  ///
  /// @param maxRevisions the maximum number of revisions; a power of two
  /// @param maxBlockBytes the maximum revision size; larger revisions are always read from the
  ///   store
  public record Ring(long maxBytes, int maxRevisions, long maxBlockBytes) {
    public Ring {
      Invariant.check(
          maxBlockBytes > 0 && maxBlockBytes <= maxBytes,
          "invalid block size of %d bytes for a ring buffer of %d bytes",
          maxBlockBytes,
          maxBytes);
      Invariant.check(
          Integer.bitCount(maxRevisions) == 1,
          "ring buffer capacity must be a power of two: %d",
          maxRevisions);
    }
  }

  /// Limits for one catch-up read. Revisions are never split, so a single revision can exceed both
  /// limits.
  ///
  /// @param maxEvents at most 1,000, so that no response contains more than 1,000 revisions (etcd
  ///   API: Watch)
  public record Slice(int maxEvents, long maxBytes) {
    public Slice {
      Invariant.check(
          maxEvents > 0 && maxEvents <= MAX_REVISIONS_PER_RESPONSE,
          "slice event limit out of range: %d",
          maxEvents);
      Invariant.check(maxBytes > 0, "slice byte limit must be positive: %d", maxBytes);
    }
  }

  /// Per-event-loop limits for revisions that are too large to buffer ([LargeRevisionHandler]).
  ///
  /// @param bufferBytes the total size of the events that one sizing pass can buffer
  /// @param chunkBytes the per-watcher buffer size, above which events are sent from an
  ///   [EventCursor]
  public record LargeRevision(long bufferBytes, long chunkBytes) {
    public LargeRevision {
      Invariant.check(
          chunkBytes > 0 && chunkBytes <= bufferBytes,
          "chunk size of %d bytes is invalid for a limit of %d bytes",
          chunkBytes,
          bufferBytes);
    }
  }

  /// Limits the watch work per event loop run, so that other tasks are not starved.
  ///
  /// @param maxBlocks the maximum number of revisions sent to synced watchers
  /// @param maxSteps the maximum number of slices sent to unsynced watchers
  /// @param shareBytes how much a tenant is sent in each of those phases before it has to wait
  public record RunBudget(int maxBlocks, int maxSteps, long shareBytes) {
    public RunBudget {
      Invariant.check(
          maxBlocks > 0 && maxSteps > 0 && shareBytes > 0,
          "invalid run budget: %d blocks, %d steps, %d bytes",
          maxBlocks,
          maxSteps,
          shareBytes);
    }
  }
}
