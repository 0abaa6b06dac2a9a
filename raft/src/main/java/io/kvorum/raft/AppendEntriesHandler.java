package io.kvorum.raft;

import io.kvorum.common.Invariant;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply;
import java.util.List;
import java.util.Optional;

/// Handles AppendEntries on a follower, merging the leader's entries into the log (Raft §5.3;
/// raft-R6, raft-R7, raft-R12).
final class AppendEntriesHandler {
  private AppendEntriesHandler() {}

  /// Appends the entries and returns the reply to send once they are durable. Returns empty if the
  /// apply backlog must drain first; the leader then treats the append as lost and retries after
  /// its next heartbeat. An append that only advances the commit index gets no reply either
  /// (raft-R10).
  static Optional<AppendReply> handle(MemberState state, AppendEntries append) {
    LogView log = state.log();
    EntryId previous = append.previous();
    long committed = state.commits().committed();
    if (previous.index() < committed) {
      List<Entry> entries = append.entries();
      if (previous.index() + entries.size() <= committed) {
        return Optional.of(new AppendReply.Matched(committed));
      }
      int known = Math.toIntExact(committed - previous.index());
      List<Entry> rest = entries.subList(known, entries.size());
      return handle(
          state, new AppendEntries(entries.get(known - 1).id(), rest, append.commitIndex()));
    }
    if (!log.contains(previous)) {
      long last = Math.min(previous.index(), log.lastIndex());
      return Optional.of(
          new AppendReply.Conflict(
              previous.index(), log.findConflictByTerm(last, previous.term())));
    }
    if (!append.entries().isEmpty() && state.commits().isBacklogged()) {
      return Optional.empty();
    }
    appendNew(state, append.entries());
    long matched = previous.index() + append.entries().size();
    boolean hasCommitted = state.commits().commitTo(Math.min(append.commitIndex(), matched));
    return hasCommitted && append.entries().isEmpty()
        ? Optional.empty()
        : Optional.of(new AppendReply.Matched(matched));
  }

  /// Appends only the missing entries, so that a stale duplicate message cannot truncate the log.
  private static void appendNew(MemberState state, List<Entry> entries) {
    LogView log = state.log();
    for (Entry entry : entries) {
      if (log.contains(entry.id())) {
        continue;
      }
      if (entry.index() <= log.lastIndex()) {
        truncate(state, entry.index());
      }
      log.append(entry);
    }
  }

  private static void truncate(MemberState state, long index) {
    Invariant.check(
        index > state.commits().committed(),
        "cannot truncate at index %d: entries up to %d are committed",
        index,
        state.commits().committed());
    state.log().truncateFrom(index);
    state.writes().onTruncated(index);
    state.heldMessages().onTruncated(index - 1);
  }
}
