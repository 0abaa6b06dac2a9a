package io.kvorum.raft.recovery;

import io.kvorum.raft.EntryId;
import java.util.function.Predicate;

/// What happens to a stopped member's log when a snapshot replaces its damaged state (raft-S11).
/// Unlike under raft-S5, the snapshot can be at or below the commit index, and the log can hold
/// acknowledged entries after it.
public enum StateReplacement {
  /// The log starts after the snapshot, so the entries in between could not be replayed. The member
  /// needs a newer snapshot.
  REJECT_SNAPSHOT,
  /// The log contains the snapshot's last entry. It is kept whole, and replayed from there.
  KEEP_LOG,
  /// The log ends before the snapshot's last entry or conflicts with it. It holds nothing later
  /// that could have been committed, so it restarts after the snapshot.
  RESET_LOG;

  /// Decides how to install a snapshot.
  ///
  /// @param snapshot the last entry in the snapshot
  /// @param baseIndex the index that precedes the first entry of the log
  /// @param isInLog whether the log contains an entry; true for the one at `baseIndex`
  public static StateReplacement decide(
      EntryId snapshot, long baseIndex, Predicate<EntryId> isInLog) {
    if (snapshot.index() < baseIndex) {
      return REJECT_SNAPSHOT;
    }
    return isInLog.test(snapshot) ? KEEP_LOG : RESET_LOG;
  }
}
