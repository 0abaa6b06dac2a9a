package io.kvorum.raft;

import io.kvorum.invariant.Invariant;
import java.util.List;

/// Tracks the commit and apply progress of the log, with the invariant `applied ≤ applying ≤
/// committed ≤ last` (raft-I6).
final class CommitCursor {
  private final LogView log;
  private final RaftOptions.Limits limits;
  private long committed;
  private long handedOut;
  private long applied;
  private long handedOutBytes; // dispatched but not yet applied
  private long committedBytes; // committed but not yet applied
  private boolean isBehind;
  private long installing;

  CommitCursor(LogView log, RaftOptions.Limits limits, long committed, long applied) {
    this.log = log;
    this.limits = limits;
    this.committed = applied;
    this.handedOut = applied;
    this.applied = applied;
    commitTo(committed);
  }

  long committed() {
    return committed;
  }

  long applied() {
    return applied;
  }

  EntryId committedId() {
    return log.idAt(committed);
  }

  /// Advances the commit index to `index`. Returns whether it changed.
  boolean commitTo(long index) {
    if (index <= committed) {
      return false;
    }
    Invariant.check(
        index <= log.lastIndex(),
        "commit index %d is beyond the last index %d",
        index,
        log.lastIndex());
    while (committed < index) {
      committed++;
      committedBytes += log.entryAt(committed).payloadBytes();
    }
    return true;
  }

  /// Returns whether a follower must reject new entries because its apply backlog is too large.
  /// Backpressure starts at twice `applyBytes` and stops below `applyBytes`; the hysteresis lets
  /// entries arrive in larger batches. Uncommitted entries are not counted, since committing them
  /// can require further entries.
  boolean isBehind() {
    isBehind = committedBytes >= (isBehind ? 1 : 2) * limits.applyBytes();
    return isBehind;
  }

  /// Records that a snapshot has replaced the log through `index`. No entries are dispatched until
  /// the snapshot has been applied (raft-R12).
  void install(long index) {
    Invariant.check(
        index > committed, "snapshot at %d, but entries up to %d are committed", index, committed);
    committed = index;
    installing = index;
    handedOut = index;
    handedOutBytes = 0;
    committedBytes = 0;
  }

  boolean isInstalling() {
    return installing > applied;
  }

  /// Returns the next entries to apply. They are committed, locally durable, and bounded by the
  /// limit on in-flight apply bytes, although at least one is returned if none is in flight
  /// (raft-R12).
  ///
  /// A membership change is also held back until its commit is recorded on disk. Applying it
  /// responds to clients and stops removed members, so after a crash a member without that record
  /// could wait forever to learn the commit from a removed member (decision 21).
  ///
  /// @param durableCommit the commit index that this member would recover after a crash
  List<Entry> handOut(long durableIndex, long durableCommit) {
    if (isInstalling()) {
      return List.of();
    }
    long end =
        Math.min(Math.min(committed, durableIndex) + 1, log.firstConfigurationAfter(durableCommit));
    long allowance = limits.applyBytes() - handedOutBytes;
    if (handedOut + 1 >= end || (allowance <= 0 && handedOut > applied)) {
      return List.of();
    }
    List<Entry> entries = log.slice(handedOut + 1, end, Math.max(allowance, 0));
    handedOut += entries.size();
    for (Entry entry : entries) {
      handedOutBytes += entry.payloadBytes();
    }
    return entries;
  }

  /// Advances the applied index to `index`. Returns the number of payload bytes released.
  long applied(long index) {
    Invariant.check(
        index >= applied && index <= handedOut,
        "applied index %d is outside of [%d, %d]",
        index,
        applied,
        handedOut);
    if (isInstalling()) { // install() has removed the entries and reset the byte counts
      applied = index;
      return 0;
    }
    long freed = 0;
    for (long each = applied + 1; each <= index; each++) {
      freed += log.entryAt(each).payloadBytes();
    }
    applied = index;
    handedOutBytes -= freed;
    committedBytes -= freed;
    return freed;
  }
}
