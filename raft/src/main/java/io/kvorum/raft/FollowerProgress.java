package io.kvorum.raft;

import io.kvorum.common.Invariant;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.PeerProgress.Mode;
import java.util.ArrayDeque;
import java.util.Deque;

/// Tracks replication progress and flow control for one follower (raft-R1 to raft-R4). The match
/// index is always less than the next index.
///
/// ```
///                  ack                       full window: pauses,
///        PROBE ───────────────▶ REPLICATE    one append per heartbeat reply
///        ▲ │ ▲  one append at     │   ▲
///        │ │ │  a time            │   │
///        │ │ └────────────────────┘   │ ack within the retained log
///        │ │  rejection, unreachable  │
///        │ └──────────▶ SNAPSHOT ─────┘
///        └───────────────────┘ stream delivered or failed
/// ```
final class FollowerProgress {
  private record InFlight(long lastIndex, long bytes) {}

  private final RaftOptions.Replication limits;
  private final FollowerDiskHealth disk;
  private final Deque<InFlight> inFlight = new ArrayDeque<>();
  private Mode mode = Mode.PROBE;
  private long matchIndex;
  private long nextIndex;
  private long inFlightBytes;
  private long sentCommit;
  private long confirmedRound;
  private boolean isProbeSent;
  private boolean hasProbedWithEntries;
  private boolean isExtraAppendAllowed;
  private boolean isReading;
  private long snapshotIndex;
  private long readStartIndex;
  private boolean isRecentlyActive;

  FollowerProgress(RaftOptions options, long nextIndex) {
    this.limits = options.replication();
    this.disk = new FollowerDiskHealth(options.election());
    this.nextIndex = nextIndex;
    this.isRecentlyActive = true;
  }

  /// Returns an immutable copy of the current progress.
  PeerProgress view() {
    return new PeerProgress(
        mode,
        matchIndex,
        nextIndex,
        inFlight.size(),
        isPaused(),
        isRecentlyActive,
        disk.isStalled());
  }

  FollowerDiskHealth disk() {
    return disk;
  }

  long matchIndex() {
    return matchIndex;
  }

  long nextIndex() {
    return nextIndex;
  }

  long confirmedRound() {
    return confirmedRound;
  }

  boolean isRecentlyActive() {
    return isRecentlyActive;
  }

  /// Records that the follower has replied (raft-E8).
  void markActive() {
    isRecentlyActive = true;
  }

  /// Resets the activity flag for the next quorum check interval.
  void clearActive() {
    isRecentlyActive = false;
  }

  boolean isPaused() {
    if (isReading) {
      return true;
    }
    return switch (mode) {
      case PROBE -> isProbeSent;
      case REPLICATE -> isWindowFull() && !isExtraAppendAllowed;
      case SNAPSHOT -> true;
    };
  }

  /// Whether an append can have entries. It cannot while the in-flight window is full. Nor can a
  /// repeated probe, because on a slow link, the first may still be on its way (raft-R2).
  boolean hasCapacity() {
    return switch (mode) {
      case PROBE -> !hasProbedWithEntries;
      case REPLICATE -> !isWindowFull();
      case SNAPSHOT -> true;
    };
  }

  /// A follower that waits for its disk has received the appends, so only their size matters
  /// (raft-H8).
  private boolean isWindowFull() {
    return (inFlight.size() >= limits.windowMessages() && !disk.isSlow())
        || inFlightBytes >= limits.windowBytes();
  }

  /// Whether an append would advance the follower's commit index (raft-R10).
  boolean needsCommitUpdate(long commitIndex) {
    return sentCommit < Math.min(commitIndex, nextIndex - 1);
  }

  /// Pauses replication while the next entries are read from disk.
  void onReadStarted() {
    isReading = true;
    readStartIndex = nextIndex;
  }

  /// Completes the disk read that started at `fromIndex`. Returns whether those entries are still
  /// the next ones to send.
  boolean onReadCompleted(long fromIndex) {
    if (!isReading || fromIndex != readStartIndex) {
      return false;
    }
    isReading = false;
    return fromIndex == nextIndex;
  }

  void onAppendSent(int entries, long bytes, long commitIndex) {
    sentCommit = Math.max(sentCommit, Math.min(commitIndex, nextIndex - 1 + entries));
    isExtraAppendAllowed = false;
    switch (mode) {
      case PROBE -> {
        isProbeSent = true;
        hasProbedWithEntries |= entries > 0;
      }
      case REPLICATE -> {
        if (entries > 0) {
          nextIndex += entries;
          long mergedBytes =
              inFlight.size() >= limits.windowMessages() ? inFlight.removeLast().bytes() : 0;
          inFlight.addLast(new InFlight(nextIndex - 1, mergedBytes + bytes));
          inFlightBytes += bytes;
        }
      }
      case SNAPSHOT ->
          throw new InvariantViolationException("append sent while a snapshot is in flight");
    }
  }

  /// Pauses replication until the requested snapshot is ready or a heartbeat reply arrives
  /// (raft-S1).
  void onSnapshotRequested() {
    probeFrom(nextIndex);
    isProbeSent = true;
  }

  /// Whether the follower needs a snapshot and one at `index` is recent enough for it to resume
  /// from a log that starts after `baseIndex`.
  boolean needsSnapshot(long index, long baseIndex) {
    return mode == Mode.PROBE && nextIndex <= baseIndex && index >= baseIndex;
  }

  /// Records that the snapshot at `index` is being sent.
  void onSnapshotStarted(long index) {
    mode = Mode.SNAPSHOT;
    snapshotIndex = index;
  }

  /// Handles the completion of the snapshot stream for `index`. Appends stay paused until the
  /// follower's next reply so that they cannot overtake the snapshot (raft-R4).
  void onSnapshotSent(long index, Delivery delivery) {
    if (mode == Mode.SNAPSHOT && index == snapshotIndex) {
      probeFrom(
          switch (delivery) {
            case DELIVERED -> Math.max(matchIndex, snapshotIndex) + 1;
            case FAILED -> matchIndex + 1;
          });
      isProbeSent = true;
    }
  }

  /// Records that the follower's log matches up to `index`; the leader's log starts after
  /// `baseIndex`. Returns whether the match index advanced.
  boolean onMatched(long index, long baseIndex) {
    while (!inFlight.isEmpty() && inFlight.getFirst().lastIndex() <= index) {
      inFlightBytes -= inFlight.removeFirst().bytes();
    }
    boolean hasAdvanced = index > matchIndex;
    matchIndex = Math.max(matchIndex, index);
    nextIndex = Math.max(nextIndex, matchIndex + 1);
    boolean canReplicate =
        switch (mode) {
          case PROBE -> index == matchIndex;
          case REPLICATE -> false;
          case SNAPSHOT -> matchIndex >= baseIndex;
        };
    if (canReplicate) {
      mode = Mode.REPLICATE;
      isProbeSent = false;
      nextIndex = matchIndex + 1;
    }
    checkInvariants();
    return hasAdvanced;
  }

  /// Handles the rejection of an append whose previous index was `rejectedIndex`. Returns false if
  /// the rejection is stale (raft-R8). Otherwise the next append probes for a match at or before
  /// `probeIndex`.
  boolean onRejected(long rejectedIndex, long probeIndex) {
    boolean isCurrent =
        switch (mode) {
          case PROBE -> rejectedIndex == nextIndex - 1;
          case REPLICATE -> rejectedIndex > matchIndex;
          case SNAPSHOT -> false;
        };
    if (isCurrent) {
      probeFrom(
          mode == Mode.REPLICATE
              ? matchIndex + 1
              : Math.max(Math.min(rejectedIndex, probeIndex + 1), matchIndex + 1));
    }
    return isCurrent;
  }

  /// Falls back to probing, since in-flight appends may have been lost.
  void onUnreachable() {
    if (mode == Mode.REPLICATE) {
      probeFrom(matchIndex + 1);
    }
  }

  void onRoundConfirmed(long readRound) {
    confirmedRound = Math.max(confirmedRound, readRound);
  }

  /// Handles a heartbeat reply. An append sent before the heartbeat may have been lost, so an empty
  /// one can follow (raft-R2, raft-R3).
  void onHeartbeatReply() {
    isProbeSent = false;
    isExtraAppendAllowed = isWindowFull();
  }

  /// Whether a heartbeat reply should trigger an append, because the follower is lagging or still
  /// in PROBE (raft-R5).
  boolean needsAppend(long lastIndex) {
    return matchIndex < lastIndex || mode == Mode.PROBE;
  }

  private void probeFrom(long index) {
    mode = Mode.PROBE;
    nextIndex = index;
    sentCommit = Math.min(sentCommit, nextIndex - 1);
    isProbeSent = false;
    hasProbedWithEntries = false;
    isReading = false;
    inFlight.clear();
    inFlightBytes = 0;
    checkInvariants();
  }

  private void checkInvariants() {
    Invariant.check(
        matchIndex < nextIndex, "match index %d is not below next index %d", matchIndex, nextIndex);
  }
}
