package io.kvorum.raft;

import io.kvorum.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Knows which storage commands are outstanding, and what is durable.
///
/// Each outstanding command remembers up to which index its completion makes the log durable. When
/// entries are overwritten, that index goes down, so that the completion of the old entries says
/// nothing about their replacement, whatever the indexes and terms are (raft-A2):
///
/// ```
/// command 1 carries 5..9     outstanding (1: to 9)            durable 4
/// 7..9 are overwritten by 7  outstanding (1: to 6)            durable 4
/// command 2 carries 7        outstanding (1: to 6) (2: to 7)  durable 4
/// command 1 completes        outstanding (2: to 7)            durable 6
/// ```
final class WriteLedger {
  /// A command that is not completed. Its completion makes the log durable up to `durableTo`, and
  /// records on disk that everything up to `commitIndex` is committed.
  private record Outstanding(long sequence, long durableTo, long commitIndex) {}

  private final LogView log;
  private final RaftOptions.Limits limits;
  private final Deque<Outstanding> outstanding = new ArrayDeque<>();
  private long lastSequence;
  private long completedSequence;
  private Ballot writtenBallot;
  private long writtenIndex;
  private long durableIndex;
  private long writtenCommit;
  private long durableCommit;
  private boolean isProbeRequested;
  // Null unless a marker waits to be written, which happens once per flush of the state store.
  private @Nullable SnapshotMarker marker;

  /// Starts with a log, ballot and commit index that recovery has found, and that are therefore
  /// durable.
  WriteLedger(LogView log, Ballot ballot, long commitIndex, RaftOptions.Limits limits) {
    this.log = log;
    this.writtenCommit = commitIndex;
    this.durableCommit = commitIndex;
    this.limits = limits;
    this.writtenBallot = ballot;
    this.writtenIndex = log.lastIndex();
    this.durableIndex = log.lastIndex();
  }

  /// The last index of the current log that would survive a crash.
  long durableIndex() {
    return durableIndex;
  }

  /// The commit index that this member would recover after a crash.
  long durableCommit() {
    return durableCommit;
  }

  /// The last index of the current log that has been handed to storage.
  long writtenIndex() {
    return writtenIndex;
  }

  long lastSequence() {
    return lastSequence;
  }

  long completedSequence() {
    return completedSequence;
  }

  /// Whether there is something to write that no command contains yet.
  boolean isDirty(Ballot ballot) {
    return writtenIndex < log.lastIndex() || !writtenBallot.equals(ballot) || marker != null;
  }

  boolean isIdle(Ballot ballot) {
    return outstanding.isEmpty() && !isDirty(ballot);
  }

  boolean hasOutstanding() {
    return !outstanding.isEmpty();
  }

  /// Forces a command even if there is nothing new to write, to measure the disk (raft-H2).
  void requestProbe() {
    isProbeRequested = true;
  }

  /// Adds `newMarker` to the next command, and returns the sequence of that command.
  long mark(SnapshotMarker newMarker) {
    marker = newMarker;
    return lastSequence + 1;
  }

  /// A snapshot replaces the log. Returns the sequence of the command that will record this; until
  /// it completes, nothing of the new log is durable.
  long replacedBy(SnapshotMarker snapshot) {
    truncatedFrom(snapshot.id().index());
    writtenIndex = snapshot.id().index();
    return mark(snapshot);
  }

  /// The suffix from `index` on has been truncated.
  void truncatedFrom(long index) {
    writtenIndex = Math.min(writtenIndex, index - 1);
    durableIndex = Math.min(durableIndex, index - 1);
    for (int i = outstanding.size(); i > 0; i--) {
      Outstanding write = outstanding.removeFirst();
      outstanding.addLast(
          new Outstanding(
              write.sequence(), Math.min(write.durableTo(), index - 1), write.commitIndex()));
    }
  }

  /// The next command, unless there is nothing to write or too many commands are outstanding. It
  /// contains the ballot, the commit index and the entries in one batch (raft-W4). A commit index
  /// alone is written only if a membership change waits for it (decision 21).
  Optional<Persist> next(Ballot ballot, long commitIndex) {
    boolean isChangeWaiting = log.lastConfigurationUpTo(commitIndex) > writtenCommit;
    boolean isNeeded = isDirty(ballot) || isChangeWaiting || isProbeRequested;
    if (!isNeeded || outstanding.size() >= limits.outstandingWrites()) {
      return Optional.empty();
    }
    isProbeRequested = false;
    var entries = log.slice(writtenIndex + 1, log.lastIndex() + 1, limits.writeBytes());
    lastSequence++;
    writtenIndex += entries.size();
    writtenBallot = ballot;
    writtenCommit = Math.min(commitIndex, writtenIndex);
    outstanding.addLast(new Outstanding(lastSequence, writtenIndex, writtenCommit));
    HardState hardState = new HardState(ballot, writtenCommit);
    Optional<SnapshotMarker> carried = Optional.ofNullable(marker);
    marker = null;
    return Optional.of(new Persist(lastSequence, Optional.of(hardState), entries, carried));
  }

  /// All commands up to `sequence` are durable.
  void completed(long sequence) {
    Invariant.check(
        sequence > completedSequence && sequence <= lastSequence,
        "storage command %d completed after command %d; the last one is %d",
        sequence,
        completedSequence,
        lastSequence);
    completedSequence = sequence;
    while (!outstanding.isEmpty() && outstanding.getFirst().sequence() <= sequence) {
      Outstanding done = outstanding.removeFirst();
      durableIndex = Math.max(durableIndex, done.durableTo());
      durableCommit = done.commitIndex();
    }
  }
}
