package io.kvorum.mvcc;

/// The result of a compaction command. It is the same on every member.
public sealed interface CompactOutcome {
  /// Succeeded. History below the revision is now eligible for deletion.
  record Done() implements CompactOutcome {}

  /// Rejected: the revision is at or below the compacted revision.
  record Compacted(long compacted) implements CompactOutcome {}

  /// Rejected: the revision is in the future.
  record Future(long head) implements CompactOutcome {}
}
