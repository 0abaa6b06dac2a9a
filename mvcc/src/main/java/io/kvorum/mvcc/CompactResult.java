package io.kvorum.mvcc;

/// The result of a compaction command. It is the same on every member.
public sealed interface CompactResult {
  /// Succeeded. History below the revision is now eligible for deletion.
  record Success() implements CompactResult {}

  /// Rejected: the revision is at or below the compacted revision.
  record Compacted(long compactedRevision) implements CompactResult {}

  /// Rejected: the revision is in the future.
  record FutureRevision(long currentRevision) implements CompactResult {}
}
