package io.kvorum.raft;

import io.kvorum.common.Invariant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Tracks in-flight storage commands and the durable log position.
///
/// Each in-flight command records the index up to which the log will be durable when it completes.
/// Overwriting entries lowers that index, so completing the old entries is never mistaken for
/// completing their replacements, regardless of indexes and terms (raft-A2):
///
/// ```
/// command 1 carries 5..9     outstanding (1: to 9)            durable 4
/// 7..9 are overwritten by 7  outstanding (1: to 6)            durable 4
/// command 2 carries 7        outstanding (1: to 6) (2: to 7)  durable 4
/// command 1 completes        outstanding (2: to 7)            durable 6
/// ```
final class WriteTracker {
  /// An in-flight command. When it completes, the log is durable up to `lastIndex` and
  /// `commitIndex` is persisted.
  private record OutstandingWrite(long sequence, long lastIndex, long commitIndex) {}

  private final LogView log;
  private final RaftOptions.Limits limits;
  private final Deque<OutstandingWrite> outstanding = new ArrayDeque<>();
  private long lastSequence;
  private long completedSequence;
  private TermAndVote writtenTermAndVote;
  private long writtenIndex;
  private long durableIndex;
  private long writtenCommit;
  private long durableCommit;
  private boolean isProbeRequested;
  // Null unless snapshot metadata is waiting to be written, which happens once per state store
  // flush.
  private @Nullable SnapshotMetadata pendingSnapshot;

  /// Starts from the recovered log, term, vote and commit index, all of which are already durable.
  WriteTracker(LogView log, TermAndVote termAndVote, long commitIndex, RaftOptions.Limits limits) {
    this.log = log;
    this.writtenCommit = commitIndex;
    this.durableCommit = commitIndex;
    this.limits = limits;
    this.writtenTermAndVote = termAndVote;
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

  /// The last index of the current log that has been submitted to storage.
  long writtenIndex() {
    return writtenIndex;
  }

  long lastSequence() {
    return lastSequence;
  }

  long completedSequence() {
    return completedSequence;
  }

  /// Whether any state has not yet been included in a command.
  boolean isDirty(TermAndVote termAndVote) {
    return writtenIndex < log.lastIndex()
        || !writtenTermAndVote.equals(termAndVote)
        || pendingSnapshot != null;
  }

  boolean isIdle(TermAndVote termAndVote) {
    return outstanding.isEmpty() && !isDirty(termAndVote);
  }

  boolean hasOutstanding() {
    return !outstanding.isEmpty();
  }

  /// Forces a command even if there is nothing new to write, in order to measure disk latency
  /// (raft-H2).
  void requestProbe() {
    isProbeRequested = true;
  }

  /// Adds `metadata` to the next command and returns that command's sequence number.
  long addSnapshotMetadata(SnapshotMetadata metadata) {
    pendingSnapshot = metadata;
    return lastSequence + 1;
  }

  /// Handles the replacement of the log by a snapshot. Returns the sequence number of the command
  /// that will persist it; no part of the new log is durable until that command completes.
  long onLogReplaced(SnapshotMetadata snapshot) {
    onTruncated(snapshot.id().index());
    writtenIndex = snapshot.id().index();
    return addSnapshotMetadata(snapshot);
  }

  /// Handles the truncation of the suffix starting at `index`.
  void onTruncated(long index) {
    writtenIndex = Math.min(writtenIndex, index - 1);
    durableIndex = Math.min(durableIndex, index - 1);
    for (int i = outstanding.size(); i > 0; i--) {
      OutstandingWrite write = outstanding.removeFirst();
      outstanding.addLast(
          new OutstandingWrite(
              write.sequence(), Math.min(write.lastIndex(), index - 1), write.commitIndex()));
    }
  }

  /// Returns the next command, or empty if there is nothing to write or too many commands are in
  /// flight. The term, vote, commit index and entries are written in one batch (raft-W4). A commit
  /// index change alone triggers a write only if a membership change depends on it (decision 16).
  Optional<Persist> next(TermAndVote termAndVote, long commitIndex) {
    boolean hasUnwrittenConfigCommit = log.lastConfigurationUpTo(commitIndex) > writtenCommit;
    boolean isNeeded = isDirty(termAndVote) || hasUnwrittenConfigCommit || isProbeRequested;
    if (!isNeeded || outstanding.size() >= limits.outstandingWrites()) {
      return Optional.empty();
    }
    isProbeRequested = false;
    var entries = log.slice(writtenIndex + 1, log.lastIndex() + 1, limits.writeBytes());
    lastSequence++;
    writtenIndex += entries.size();
    writtenTermAndVote = termAndVote;
    writtenCommit = Math.min(commitIndex, writtenIndex);
    outstanding.addLast(new OutstandingWrite(lastSequence, writtenIndex, writtenCommit));
    HardState hardState = new HardState(termAndVote, writtenCommit);
    Optional<SnapshotMetadata> snapshot = Optional.ofNullable(pendingSnapshot);
    pendingSnapshot = null;
    return Optional.of(new Persist(lastSequence, Optional.of(hardState), entries, snapshot));
  }

  /// Marks all commands up to `sequence` as durable.
  void onCompleted(long sequence) {
    Invariant.check(
        sequence > completedSequence && sequence <= lastSequence,
        "storage command %d completed after command %d; the last one is %d",
        sequence,
        completedSequence,
        lastSequence);
    completedSequence = sequence;
    while (!outstanding.isEmpty() && outstanding.getFirst().sequence() <= sequence) {
      OutstandingWrite completed = outstanding.removeFirst();
      durableIndex = Math.max(durableIndex, completed.lastIndex());
      durableCommit = completed.commitIndex();
    }
  }
}
