package io.kvorum.raft;

import io.kvorum.common.Invariant;

/// Timeouts and limits for [RaftCore].
///
/// @param appliesAhead whether committed entries are delivered before they are durable locally. The
///   state machine must then persist none beyond [RaftCore#durableCommitted] (raft-H7)
public record RaftOptions(
    Election election,
    Replication replication,
    Limits limits,
    Retention retention,
    boolean appliesAhead) {
  public RaftOptions(
      Election election, Replication replication, Limits limits, Retention retention) {
    this(election, replication, limits, retention, false);
  }

  public static RaftOptions defaults() {
    return new RaftOptions(
        new Election(10, 1, true, true),
        new Replication(1L << 20, 512, 16L << 20),
        new Limits(256L << 20, 64L << 20, 16 << 10, 8, 16L << 20),
        new Retention(5_000, 16L << 20));
  }

  public RaftOptions withElection(Election newElection) {
    return new RaftOptions(newElection, replication, limits, retention, appliesAhead);
  }

  public RaftOptions withLimits(Limits newLimits) {
    return new RaftOptions(election, replication, newLimits, retention, appliesAhead);
  }

  public RaftOptions withRetention(Retention newRetention) {
    return new RaftOptions(election, replication, limits, newRetention, appliesAhead);
  }

  public RaftOptions withAppliesAhead(boolean isEnabled) {
    return new RaftOptions(election, replication, limits, retention, isEnabled);
  }

  /// Election and heartbeat settings.
  ///
  /// @param timeoutTicks the base election timeout E; actual timeouts are randomized in `[E, 2E)`
  /// @param preVote whether a member checks that it could win before starting an election (thesis
  ///   §9.6)
  /// @param checkQuorum whether a leader steps down after E ticks without contact with a quorum,
  ///   and members with a live leader ignore vote requests (thesis §6.2)
  public record Election(
      int timeoutTicks, int heartbeatTicks, boolean preVote, boolean checkQuorum) {
    public Election {
      Invariant.check(
          heartbeatTicks > 0 && timeoutTicks > heartbeatTicks,
          "election timeout of %d ticks must exceed the heartbeat interval of %d ticks",
          timeoutTicks,
          heartbeatTicks);
    }
  }

  /// Per-follower flow control limits.
  ///
  /// @param appendBytes the maximum payload per append; a larger entry is sent by itself
  /// @param windowMessages the maximum number of in-flight appends
  /// @param windowBytes the maximum in-flight payload, which the last append can exceed. It should
  ///   fit in the peer's send queue and inbox, since any overflow is dropped and retransmitted.
  public record Replication(long appendBytes, int windowMessages, long windowBytes) {
    public Replication {
      Invariant.check(
          appendBytes > 0 && windowMessages > 0 && windowBytes >= appendBytes,
          "invalid flow control limits: %d bytes per append, window of %d messages and %d bytes",
          appendBytes,
          windowMessages,
          windowBytes);
    }
  }

  /// Limits on the work buffered in the core.
  ///
  /// @param uncommittedBytes the maximum payload that a leader has accepted but not applied;
  ///   further proposals are rejected (raft-B1)
  /// @param applyBytes the maximum payload delivered to the state machine but not yet applied and
  ///   durable. A follower rejects further entries once its committed but unapplied backlog is
  ///   twice this size
  /// @param pendingReads the maximum number of reads awaiting leader confirmation; excess reads are
  ///   aborted
  /// @param outstandingWrites the maximum number of in-flight storage commands; further writes are
  ///   batched into the next one
  /// @param writeBytes the maximum payload per storage command; a larger entry is written by itself
  public record Limits(
      long uncommittedBytes,
      long applyBytes,
      int pendingReads,
      int outstandingWrites,
      long writeBytes) {
    public Limits {
      Invariant.check(
          uncommittedBytes > 0
              && applyBytes > 0
              && pendingReads > 0
              && outstandingWrites > 0
              && writeBytes > 0,
          "all limits must be positive");
    }
  }

  /// How many applied entries are retained, so that a slow follower can catch up without a snapshot
  /// (raft-S10). Both limits apply.
  public record Retention(int entries, long bytes) {
    public Retention {
      Invariant.check(entries >= 0 && bytes >= 0, "retention limits must not be negative");
    }
  }
}
