package io.kvorum.raft;

import io.kvorum.common.Invariant;
import java.util.List;

/// Tracks the commit and apply progress of the log, with the invariant `applied ≤ applying ≤
/// committed ≤ last` (raft-I6). An entry counts against the limits until it is *released*: both
/// applied and durable.
final class CommitTracker {
  private final LogView log;
  private final RaftOptions.Limits limits;
  private long committed;
  private long applying;
  private long applied;
  private long released;
  private long applyingBytes; // dispatched but not yet released
  private long committedBytes; // committed but not yet released
  private boolean isBacklogged;
  private long installingIndex;

  CommitTracker(LogView log, RaftOptions.Limits limits, long committed, long applied) {
    this.log = log;
    this.limits = limits;
    this.committed = applied;
    this.applying = applied;
    this.applied = applied;
    this.released = applied;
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
  boolean isBacklogged() {
    isBacklogged = committedBytes >= (isBacklogged ? 1 : 2) * limits.applyBytes();
    return isBacklogged;
  }

  /// Records that a snapshot has replaced the log through `index`. No entries are dispatched until
  /// the snapshot has been applied (raft-R12).
  void install(long index) {
    Invariant.check(
        index > committed, "snapshot index %d is not above the commit index %d", index, committed);
    committed = index;
    installingIndex = index;
    applying = index;
    released = index;
    applyingBytes = 0;
    committedBytes = 0;
  }

  boolean isInstalling() {
    return installingIndex > applied;
  }

  /// Whether committed entries up to `maxIndex` have not been passed to the applier yet.
  boolean hasUndispatched(long maxIndex) {
    return applying < Math.min(committed, maxIndex);
  }

  /// Returns the next entries to apply. They are committed, at most `maxIndex`, and bounded by the
  /// limit on in-flight apply bytes, although at least one is returned if none is in flight
  /// (raft-R12).
  ///
  /// A membership change is also held back until its commit is recorded on disk. Applying it
  /// responds to clients and stops removed members, so after a crash a member without that record
  /// could wait forever to learn the commit from a removed member (decision 16).
  ///
  /// @param durableCommit the commit index that this member would recover after a crash
  List<Entry> nextEntriesToApply(long maxIndex, long durableCommit) {
    if (isInstalling()) {
      return List.of();
    }
    long end =
        Math.min(Math.min(committed, maxIndex) + 1, log.firstConfigurationAfter(durableCommit));
    long budget = limits.applyBytes() - applyingBytes;
    if (applying + 1 >= end || (budget <= 0 && applying > released)) {
      return List.of();
    }
    List<Entry> entries = log.slice(applying + 1, end, Math.max(budget, 0));
    applying += entries.size();
    for (Entry entry : entries) {
      applyingBytes += entry.payloadBytes();
    }
    return entries;
  }

  /// Advances the applied index to `index`.
  void applied(long index) {
    Invariant.check(
        index >= applied && index <= applying,
        "applied index %d is outside [%d, %d]",
        index,
        applied,
        applying);
    applied = index;
  }

  /// Releases the entries up to `index`, and returns their payload bytes.
  long release(long index) {
    long freedBytes = 0;
    while (released < index) {
      freedBytes += log.entryAt(++released).payloadBytes();
    }
    applyingBytes -= freedBytes;
    committedBytes -= freedBytes;
    return freedBytes;
  }
}
