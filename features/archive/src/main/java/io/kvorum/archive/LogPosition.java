package io.kvorum.archive;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.recovery.TermHistory;
import java.util.HexFormat;
import java.util.List;

/// The last log entry that an object includes. It tells apart the histories of clusters that have
/// started from the same volume, as it does for peers (raft-M18).
///
/// @param termStart the index of the term's first entry
/// @param termChecksum that of the term's first command, or 0 if there has been none
public record LogPosition(long term, long termStart, int termChecksum, long index) {
  /// Returns the position of an entry that `history` covers.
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

  /// Returns whether `history` proves to include this entry.
  boolean isIn(TermHistory history) {
    return !termPredates(history) && index <= history.lastIndex() && equals(of(history, index));
  }

  /// Returns whether this entry's term began before `history` does, so the two cannot be compared.
  boolean termPredates(TermHistory history) {
    return termStart < history.starts().getFirst().entry().index();
  }

  /// Returns whether this entry can be from the part of `history` that is no longer recorded.
  boolean canPrecede(TermHistory history) {
    return termPredates(history)
        && term <= history.starts().getFirst().entry().term()
        && index <= history.lastIndex()
        && !history.conflictsWith(new TermHistory.Position(new EntryId(term, index), termChecksum));
  }

  /// Returns whether no history can include both entries.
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
