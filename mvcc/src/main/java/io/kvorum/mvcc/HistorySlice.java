package io.kvorum.mvcc;

import java.util.List;

/// A batch of consecutive, complete revisions read from history.
///
/// @param nextRevision the first unread revision, where the next slice starts. If the slice is
///   empty and this is at or below the current revision, that revision is too large for a slice;
///   see [RevisionCursor]
public record HistorySlice(List<ChangeSet> changes, long nextRevision) {
  /// The maximum size of a revision in a slice, counting keys, values and a fixed overhead per
  /// change.
  public static final long MAX_REVISION_BYTES = 4L << 20;

  public HistorySlice {
    changes = List.copyOf(changes);
  }
}
