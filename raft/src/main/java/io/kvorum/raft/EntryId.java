package io.kvorum.raft;

import io.kvorum.common.Invariant;

/// Identifies a log entry. If two logs contain an entry with the same ID, they are identical up to
/// and including that entry (the Log Matching Property, Raft §5.3).
///
/// IDs are ordered by term, then by index. The log with the greater last ID is the more up-to-date
/// one (Raft §5.4.1).
public record EntryId(long term, long index) implements Comparable<EntryId> {
  /// The ID preceding the first entry of the log.
  public static final EntryId NONE = new EntryId(0, 0);

  public EntryId {
    Invariant.check(term >= 0 && index >= 0, "entry id %d/%d is negative", term, index);
  }

  @Override
  public int compareTo(EntryId other) {
    int byTerm = Long.compare(term, other.term);
    return byTerm != 0 ? byTerm : Long.compare(index, other.index);
  }

  /// Formats the ID as `term/index`, as in scenario files.
  @Override
  public String toString() {
    return term + "/" + index;
  }
}
