package io.kvorum.replica.data;

/// The sizes in the rules by which a member keeps its log for its peers (raft-S10).
///
/// @param minBytes what a connected peer may lack, however small the store is
/// @param maxBytes what a peer may lack without an allowance, however large the store is. A start
///   reads the whole log, so a longer one would slow down a restart just when a peer is already
///   missing
/// @param segmentBytes the size of the log's segments, in which it frees space
public record LogRetentionLimits(long minBytes, long maxBytes, long segmentBytes) {
  /// The minimum is about two flushes.
  public static final LogRetentionLimits DEFAULTS =
      new LogRetentionLimits(48L << 20, 4L << 30, 16L << 20);
}
