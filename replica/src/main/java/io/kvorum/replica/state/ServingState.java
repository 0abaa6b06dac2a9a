package io.kvorum.replica.state;

/// The member state that determines which calls it can serve: whether it has a leader and whether
/// it is a learner. Thread-safe.
public interface ServingState {
  boolean hasLeader();

  /// Returns whether this member is a learner, which replicates the log but does not vote.
  boolean isLearner();
}
