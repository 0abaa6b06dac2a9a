package io.kvorum.mvcc;

import java.util.List;

/// The changes of some keys in consecutive revisions. Revisions without any are left out.
///
/// @param nextRevision the first unread revision, where the next slice starts. If this one started
///   there too, and it is not in the future, it is too large for a slice; see
///   [ReadTxn#forEachEvent]
public record HistorySlice(List<ChangeSet> changes, long nextRevision) {
  /// The maximum size of a revision in a slice, counting keys, values and a fixed overhead per
  /// change.
  public static final long MAX_REVISION_BYTES = 4L << 20;

  public HistorySlice {
    changes = List.copyOf(changes);
  }
}
