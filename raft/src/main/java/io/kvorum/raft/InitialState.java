package io.kvorum.raft;

import io.kvorum.raft.membership.Configuration;
import java.util.List;

/// A member's initial state: the log and hard state recovered from disk, and the state machine's
/// applied position (raft-RC1).
///
/// @param base the id preceding the first log entry
/// @param termStarts the first id of each term that starts after `base`, up to `applied`, in
///   ascending order
/// @param last the last log entry
/// @param applied the last entry applied to the state machine
/// @param unappliedEntries all entries after `applied`
/// @param configuration the configuration in effect at `applied`
public record InitialState(
    HardState hardState,
    EntryId base,
    List<EntryId> termStarts,
    EntryId last,
    EntryId applied,
    List<Entry> unappliedEntries,
    Configuration configuration) {
  public InitialState {
    termStarts = List.copyOf(termStarts);
    unappliedEntries = List.copyOf(unappliedEntries);
  }

  /// Builds the core's view of the log. Throws if the recovered state is inconsistent.
  LogView openLog() {
    if (applied.index() < base.index()) {
      throw new RaftRecoveryException(
          "the log starts after entry %s, but the state machine is only at %s"
              .formatted(base, applied));
    }
    if (last.index() < applied.index()) {
      throw new RaftRecoveryException(
          "the log ends with entry %s, but the state machine is at %s: durable entries have been lost"
              .formatted(last, applied));
    }
    if (hardState.termAndVote().term() < last.term()) {
      throw new RaftRecoveryException(
          "the log ends with entry %s, but the recorded term is only %d"
              .formatted(last, hardState.termAndVote().term()));
    }
    LogView log = new LogView(base, termStarts, applied.index() + 1);
    if (!log.contains(applied)) {
      throw new RaftRecoveryException(
          "the state machine is at entry %s, but the log has %s at that index"
              .formatted(applied, log.idAt(applied.index())));
    }
    unappliedEntries.forEach(log::append);
    if (!log.last().equals(last)) {
      throw new RaftRecoveryException(
          "the log ends with entry %s, but it is only readable up to %s"
              .formatted(last, log.last()));
    }
    return log;
  }

  /// The initial commit index: the highest one implied by the recovered state (raft-RC2, raft-RC4).
  long commitIndex(LogView log) {
    long commit = Math.max(hardState.commitIndex(), applied.index());
    commit = Math.max(commit, log.impliedCommitIndex());
    if (commit > log.lastIndex()) {
      throw new RaftRecoveryException(
          "entries up to %d were committed, but the log ends with %s: durable entries have been lost"
              .formatted(commit, log.last()));
    }
    return commit;
  }
}
