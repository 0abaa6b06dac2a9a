package io.kvorum.server.rpc;

/// Tells whether this member knows a leader and whether it is a learner. Which calls it may serve
/// depends on both. Safe for any thread.
public interface MemberStanding {
  boolean knowsLeader();

  /// Whether this member is a learner, which receives the log but has no vote.
  boolean isLearner();
}
