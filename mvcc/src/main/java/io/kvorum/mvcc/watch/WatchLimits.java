package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;

/// Memory and work limits for the watch hub.
///
/// @param heldBytes the per-event-loop limit on matched events buffered for streams that are not
///   ready; beyond it, the oldest are dropped and reread later
public record WatchLimits(Ring ring, Slice slice, Large large, long heldBytes, Turn turn) {
  private static final int MAX_REVISIONS_PER_RESPONSE = 1_000;
  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;

  /// Defaults suited to a small heap. All event loops share a 16 MiB ring buffer. Each loop can
  /// buffer 8 MiB of pending events, read two slices concurrently, and, for large revisions, buffer
  /// 4 MiB per sizing pass and stream to 16 watchers at a time.
  public static final WatchLimits STANDARD =
      new WatchLimits(
          new Ring(16 * MIB, 1 << 15, 4 * MIB),
          new Slice(1_000, 4 * MIB),
          new Large(4 * MIB, 512 * KIB, 16),
          8 * MIB,
          new Turn(256, 16));

  public WatchLimits {
    Invariant.check(heldBytes > 0, "invalid pending event limit: %d bytes", heldBytes);
  }

  /// Limits for the shared ring buffer of recent revisions. Watchers further behind read from the
  /// store.
  ///
  /// @param revisions the maximum number of revisions; a power of two
  /// @param blockBytes the maximum revision size; larger revisions are always read from the store
  public record Ring(long bytes, int revisions, long blockBytes) {
    public Ring {
      Invariant.check(
          blockBytes > 0 && blockBytes <= bytes,
          "blocks of %d bytes do not fit a ring of %d bytes",
          blockBytes,
          bytes);
      Invariant.check(
          Integer.bitCount(revisions) == 1,
          "a ring of %d revisions is not a power of two",
          revisions);
    }
  }

  /// Limits for one catch-up read. Revisions are never split, so a single revision can exceed both
  /// limits.
  ///
  /// @param events at most 1,000, so that no response contains more than 1,000 revisions (etcd API:
  ///   Watch)
  public record Slice(int events, long bytes) {
    public Slice {
      Invariant.check(
          events > 0 && events <= MAX_REVISIONS_PER_RESPONSE,
          "a slice cannot have %d events",
          events);
      Invariant.check(bytes > 0, "a slice cannot have %d bytes", bytes);
    }
  }

  /// Per-event-loop limits for revisions that are too large to buffer ([LargeRevisions]).
  ///
  /// @param foundBytes the total size of the events that one sizing pass can buffer
  /// @param pieceBytes the per-watcher buffer size, above which events are streamed in chunks
  /// @param deliveries the maximum number of watchers streamed to concurrently; others are queued
  public record Large(long foundBytes, long pieceBytes, int deliveries) {
    public Large {
      Invariant.check(
          pieceBytes > 0 && pieceBytes <= foundBytes,
          "chunk size of %d bytes is invalid for a limit of %d bytes",
          pieceBytes,
          foundBytes);
      Invariant.check(deliveries > 0, "invalid delivery limit: %d", deliveries);
    }
  }

  /// Limits the watch work per event loop run, so that other tasks are not starved.
  ///
  /// @param blocks the maximum number of revisions sent to synced watchers
  /// @param steps the maximum number of slices sent to unsynced watchers
  public record Turn(int blocks, int steps) {
    public Turn {
      Invariant.check(
          blocks > 0 && steps > 0, "invalid run budget: %d blocks, %d steps", blocks, steps);
    }
  }
}
