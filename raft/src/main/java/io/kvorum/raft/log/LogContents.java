package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LogTerms;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogRecord.SnapshotMode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state obtained by replaying the log's records in order: the latest hard state, the latest
/// snapshot metadata, and the valid entries (raft-W5). Built during recovery and then maintained by
/// the `log` thread.
///
/// Each [#apply] overload returns a validation error, or null if the record is valid. An error
/// indicates corruption if it occurs during recovery, and a bug if it occurs in the writer.
final class LogContents {
  private HardState hardState = HardState.NONE;
  private @Nullable SnapshotMetadata snapshot;
  private LogTerms terms;
  private EntryId last;
  private final List<Long> configurationIndexes = new ArrayList<>();

  /// Starts at the segment whose header has `previous` as the preceding entry.
  LogContents(EntryId previous) {
    this.terms = new LogTerms(previous, List.of());
    this.last = previous;
  }

  HardState hardState() {
    return hardState;
  }

  /// The latest snapshot metadata. Null only if log creation never completed.
  @Nullable SnapshotMetadata snapshot() {
    return snapshot;
  }

  /// The ID preceding the first entry.
  EntryId previous() {
    return terms.base();
  }

  /// The last entry, or [#previous] if the log is empty.
  EntryId last() {
    return last;
  }

  long firstIndex() {
    return previous().index() + 1;
  }

  /// The first entry of each term that starts after [#previous], in index order.
  List<EntryId> termStarts() {
    return terms.termStarts();
  }

  /// The index of the second-to-last configuration entry, or 0. That entry must be committed,
  /// because a leader proposes a change only after applying the previous one (raft-M8, raft-RC4).
  long impliedCommitIndex() {
    int count = configurationIndexes.size();
    return count < 2 ? 0 : configurationIndexes.get(count - 2);
  }

  @Nullable String apply(HardState next) {
    if (next.termAndVote().term() < hardState.termAndVote().term()) {
      return "term regressed from %d to %d"
          .formatted(hardState.termAndVote().term(), next.termAndVote().term());
    }
    boolean changedVote =
        next.termAndVote().term() == hardState.termAndVote().term()
            && hardState.termAndVote().vote().isPresent()
            && !hardState.termAndVote().vote().equals(next.termAndVote().vote());
    if (changedVote) {
      return "the vote in term " + next.termAndVote().term() + " changed";
    }
    if (next.commitIndex() < hardState.commitIndex()) {
      return "commit index regressed from %d to %d"
          .formatted(hardState.commitIndex(), next.commitIndex());
    }
    if (next.commitIndex() > last().index()) {
      return "commit index %d is beyond the last entry %s".formatted(next.commitIndex(), last());
    }
    hardState = next;
    return null;
  }

  @Nullable String apply(EntryId id, EntryKind kind) {
    if (id.index() > last().index() + 1) {
      return "entry %s is not contiguous with the last entry %s".formatted(id, last());
    }
    if (id.index() <= last().index()) {
      if (id.index() <= hardState.commitIndex()) {
        return "entry %s overwrites a committed entry".formatted(id); // raft-I25
      }
      truncateFrom(id.index());
    }
    if (id.term() < last().term()) {
      return "entry %s has a lower term than %s".formatted(id, last());
    }
    terms.append(id);
    last = id;
    if (kind == EntryKind.CONFIGURATION) {
      configurationIndexes.add(id.index());
    }
    return null;
  }

  @Nullable String apply(SnapshotMetadata next, SnapshotMode mode) {
    if (mode != snapshotMode(next) && !isBeforeLogStart(next)) {
      return "snapshot %s has mode %s, but the log contains (%s, %s]"
          .formatted(next.id(), mode, previous(), last());
    }
    if (mode == SnapshotMode.REPLACE) {
      terms = new LogTerms(next.id(), List.of());
      last = next.id();
      configurationIndexes.clear();
    }
    snapshot = next;
    return null;
  }

  /// Determines whether recording this snapshot keeps the existing entries (raft-S5). They are kept
  /// if the log contains the snapshot's last entry.
  SnapshotMode snapshotMode(SnapshotMetadata next) {
    return contains(next.id()) || isBeforeLogStart(next)
        ? SnapshotMode.RETAIN
        : SnapshotMode.REPLACE;
  }

  private boolean contains(EntryId id) {
    return id.index() >= previous().index()
        && id.index() <= last().index()
        && terms.termAt(id.index()) == id.term();
  }

  /// Whether the snapshot ends at an entry whose term is no longer known, in which case it cannot
  /// conflict with the log.
  private boolean isBeforeLogStart(SnapshotMetadata next) {
    return next.id().index() < previous().index()
        || (next.id().index() == previous().index() && previous().term() == 0);
  }

  /// Drops the entries up to `index`, or all of them if the log ends earlier.
  void compactTo(long index) {
    long upTo = Math.min(index, last().index());
    if (upTo > previous().index()) {
      terms.compactTo(upTo);
      configurationIndexes.removeIf(entryIndex -> entryIndex <= upTo);
    }
  }

  private void truncateFrom(long index) {
    if (index <= previous().index()) {
      // The truncation reaches back before this segment. The valid entries now start here, and the
      // term of the preceding entry is unknown.
      last = new EntryId(0, index - 1);
      terms = new LogTerms(last, List.of());
    } else {
      last = new EntryId(terms.termAt(index - 1), index - 1);
      terms.truncateFrom(index);
    }
    configurationIndexes.removeIf(entryIndex -> entryIndex >= index);
  }
}
