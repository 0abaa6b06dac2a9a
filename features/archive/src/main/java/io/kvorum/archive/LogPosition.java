package io.kvorum.archive;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.recovery.TermHistory;
import java.util.HexFormat;
import java.util.List;

/// Identifies the last log entry that an object includes, and with it the history that the object
/// belongs to.
///
/// Within one Raft cluster, a term and an index identify an entry and everything before it. That no
/// longer holds between a cluster and its clone, or its own past before a rollback: both start from
/// the same log, elect their own leaders, and can use the same term and index for different
/// entries. A position therefore also records where its term began, and a checksum of that term's
/// first command. Peers use the same facts to recognize each other (raft-M18).
///
/// For example, a cluster is cloned at index 500, and both sides elect a leader for term 8:
///
/// ```
/// original  t8.501.1c2f09ab-i620    term 8, from index 501, at index 620
/// clone     t8.501.77d0e4c3-i560    term 8, from index 501, at index 560
/// ```
///
/// By term and index alone, the clone's object would look like a part of the original's past. The
/// checksums show that it is not.
///
/// A member checks positions against its [TermHistory], which records the same facts for at least
/// its last 256 terms. There are three outcomes: the position [is in][#isIn] the history, its term
/// is [too old][#termPredates] to check, or the member has not applied that entry.
///
/// @param termStart the index of the term's first entry
/// @param termChecksum the checksum of the term's first command, or 0 if the term had no command up
///   to `index`
public record LogPosition(long term, long termStart, int termChecksum, long index) {
  /// Returns the position of the entry at `index`, which must be within `history`.
  static LogPosition of(TermHistory history, long index) {
    List<TermHistory.Position> starts =
        history.starts().stream().filter(it -> it.entry().index() <= index).toList();
    long term = starts.getLast().entry().term();
    long termStart =
        starts.stream()
            .filter(it -> it.entry().term() == term)
            .findFirst()
            .orElseThrow()
            .entry()
            .index();
    return new LogPosition(term, termStart, starts.getLast().checksum(), index);
  }

  /// Returns true if `history` is known to contain this entry. Returns false if it has another
  /// entry at this index, has not reached the index, or does not go back far enough to tell.
  boolean isIn(TermHistory history) {
    return !termPredates(history) && index <= history.lastIndex() && equals(of(history, index));
  }

  /// Returns whether this entry's term began before the oldest entry that `history` records, in
  /// which case [#isIn] cannot confirm it.
  boolean termPredates(TermHistory history) {
    return termStart < history.starts().getFirst().entry().index();
  }

  /// Returns whether this entry is too old for `history` to confirm, but is consistent with it.
  /// That is weaker evidence than [#isIn], because another cluster's entry can be consistent too.
  boolean canPrecede(TermHistory history) {
    return termPredates(history)
        && term <= history.starts().getFirst().entry().term()
        && index <= history.lastIndex()
        && !history.conflictsWith(new TermHistory.Position(new EntryId(term, index), termChecksum));
  }

  /// Returns true if the two entries cannot be in the same log: they disagree about how their
  /// common term began, or the one with the earlier term lies at or after the start of the later
  /// term. False does not prove that they are in the same log.
  boolean conflictsWith(LogPosition other) {
    if (term == other.term) {
      return termStart != other.termStart
          || (termChecksum != 0 && other.termChecksum != 0 && termChecksum != other.termChecksum);
    }
    return term < other.term ? index >= other.termStart : other.index >= termStart;
  }

  /// Returns what identifies the term, even if another cluster has used its number.
  String termId() {
    return term + "." + termStart + "." + HexFormat.of().toHexDigits(termChecksum);
  }

  @Override
  public String toString() {
    return "t" + termId() + "-i" + index;
  }
}
