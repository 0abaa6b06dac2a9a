package io.kvorum.raft;

import io.kvorum.invariant.Invariant;
import io.kvorum.invariant.InvariantViolation;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.PeerProgress.Mode;
import java.util.ArrayDeque;
import java.util.Deque;

/// What a leader knows about the log of another member, and how much it may send to that member
/// (raft-R1 to raft-R4). The match index is always below the next index.
///
/// ```
///                  ack                       full window: pauses,
///        PROBE ───────────────▶ REPLICATE    one append per heartbeat reply
///        ▲ │ ▲  one append at     │   ▲
///        │ │ │  a time            │   │
///        │ │ └────────────────────┘   │ ack that connects to our log
///        │ │  rejection, unreachable  │
///        │ └──────────▶ SNAPSHOT ─────┘
///        └───────────────────┘ stream delivered or failed
/// ```
final class FollowerProgress {
  private record InFlight(long lastIndex, long bytes) {}

  private final RaftOptions.Replication limits;
  private final FollowerDisk disk;
  private final Deque<InFlight> inFlight = new ArrayDeque<>();
  private Mode mode = Mode.PROBE;
  private long matchIndex;
  private long nextIndex;
  private long inFlightBytes;
  private long commitSent;
  private long confirmedRound;
  private boolean isProbeSent;
  private boolean isExtraAppendAllowed;
  private boolean isReading;
  private long snapshotIndex;
  private long readingFrom;
  private boolean isRecentlyActive;

  FollowerProgress(RaftOptions options, long nextIndex) {
    this.limits = options.replication();
    this.disk = new FollowerDisk(options.election());
    this.nextIndex = nextIndex;
    this.isRecentlyActive = true;
  }

  /// An immutable copy of this progress.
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

  FollowerDisk disk() {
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

  /// The member has replied, which shows that it is alive (raft-E8).
  void markActive() {
    isRecentlyActive = true;
  }

  /// Begins the next period of the leader's quorum check.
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

  /// Whether the window has room for entries. While it is full, only an empty append may be sent.
  boolean hasRoom() {
    return mode != Mode.REPLICATE || !isWindowFull();
  }

  private boolean isWindowFull() {
    return inFlight.size() >= limits.windowMessages() || inFlightBytes >= limits.windowBytes();
  }

  /// Whether the member can be told that more entries are committed than it knows of (raft-R10).
  boolean lacksCommit(long commitIndex) {
    return commitSent < Math.min(commitIndex, nextIndex - 1);
  }

  /// The next entries are being read from disk. Nothing is sent until they arrive.
  void readStarted() {
    isReading = true;
    readingFrom = nextIndex;
  }

  /// The entries from `fromIndex` on have been read. Returns whether they are still the next to be
  /// sent.
  boolean readDone(long fromIndex) {
    if (!isReading || fromIndex != readingFrom) {
      return false;
    }
    isReading = false;
    return fromIndex == nextIndex;
  }

  void sent(int entries, long bytes, long commitIndex) {
    commitSent = Math.max(commitSent, Math.min(commitIndex, nextIndex - 1 + entries));
    isExtraAppendAllowed = false;
    switch (mode) {
      case PROBE -> isProbeSent = true;
      case REPLICATE -> {
        if (entries > 0) {
          nextIndex += entries;
          inFlight.addLast(new InFlight(nextIndex - 1, bytes));
          inFlightBytes += bytes;
        }
      }
      case SNAPSHOT ->
          throw new InvariantViolation("an append was sent while a snapshot is being sent");
    }
  }

  /// A snapshot was requested. Nothing is sent until it exists or a heartbeat is answered
  /// (raft-S1).
  void snapshotWanted() {
    probeFrom(nextIndex);
    isProbeSent = true;
  }

  /// Whether the member needs a snapshot, and one at `index` would let it continue with a log that
  /// begins after `baseIndex`.
  boolean needsSnapshot(long index, long baseIndex) {
    return mode == Mode.PROBE && nextIndex <= baseIndex && index >= baseIndex;
  }

  /// A snapshot at `index` is being sent.
  void snapshotStarted(long index) {
    mode = Mode.SNAPSHOT;
    snapshotIndex = index;
  }

  /// The stream of the snapshot at `index` has ended. The next append waits for the member's next
  /// reply, so that it does not overtake the snapshot (raft-R4).
  void snapshotSent(long index, Delivery delivery) {
    if (mode == Mode.SNAPSHOT && index == snapshotIndex) {
      probeFrom(
          switch (delivery) {
            case DELIVERED -> Math.max(matchIndex, snapshotIndex) + 1;
            case FAILED -> matchIndex + 1;
          });
      isProbeSent = true;
    }
  }

  /// The member holds our log up to `index`; our log begins after `baseIndex`. Returns whether the
  /// match index has advanced.
  boolean matched(long index, long baseIndex) {
    while (!inFlight.isEmpty() && inFlight.getFirst().lastIndex() <= index) {
      inFlightBytes -= inFlight.removeFirst().bytes();
    }
    boolean isNews = index > matchIndex;
    matchIndex = Math.max(matchIndex, index);
    nextIndex = Math.max(nextIndex, matchIndex + 1);
    boolean isAgreed =
        switch (mode) {
          case PROBE -> index == matchIndex;
          case REPLICATE -> false;
          case SNAPSHOT -> matchIndex >= baseIndex;
        };
    if (isAgreed) {
      mode = Mode.REPLICATE;
      isProbeSent = false;
      nextIndex = matchIndex + 1;
    }
    checkOrder();
    return isNews;
  }

  /// The member refused an append that followed `rejectedIndex`. Returns false if the refusal is
  /// outdated (raft-R8). Otherwise the next append tests whether the logs agree at `probeIndex` or
  /// before it.
  boolean rejected(long rejectedIndex, long probeIndex) {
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

  /// Appends that were sent may be lost.
  void unreachable() {
    if (mode == Mode.REPLICATE) {
      probeFrom(matchIndex + 1);
    }
  }

  void roundConfirmed(long readRound) {
    confirmedRound = Math.max(confirmedRound, readRound);
  }

  /// The member answered a heartbeat. Appends sent before it have arrived or are lost (raft-R2,
  /// raft-R3).
  void heartbeatAnswered() {
    isProbeSent = false;
    isExtraAppendAllowed = isWindowFull();
  }

  /// Whether a heartbeat reply calls for an append: the member lags, or has to leave PROBE
  /// (raft-R5).
  boolean needsAppend(long lastIndex) {
    return matchIndex < lastIndex || mode == Mode.PROBE;
  }

  private void probeFrom(long index) {
    mode = Mode.PROBE;
    nextIndex = index;
    commitSent = Math.min(commitSent, nextIndex - 1);
    isProbeSent = false;
    isReading = false;
    inFlight.clear();
    inFlightBytes = 0;
    checkOrder();
  }

  private void checkOrder() {
    Invariant.check(
        matchIndex < nextIndex, "match index %d is not below next index %d", matchIndex, nextIndex);
  }
}
