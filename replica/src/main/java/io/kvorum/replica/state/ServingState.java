package io.kvorum.replica.state;

/// The member state that determines which calls it can serve. Thread-safe.
public interface ServingState {
  boolean hasLeader();

  /// Returns whether this member is a learner, which replicates the log but does not vote.
  boolean isLearner();

  /// Returns whether the disk has been stalled for so long that the liveness check fails.
  boolean isDiskHung();
}
