package io.kvorum.replica.peer;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.HashResult;

/// What a member answers to a [PeerQuestion].
public sealed interface PeerAnswer {
  /// The answer to a keep-alive.
  record KeepAlive(KeepAliveResult answer) implements PeerAnswer {}

  /// The answer to the question how long a lease still lives.
  ///
  /// @param answer leaves out the attached keys. There may be any number of them, and every member
  ///   can read them from its own state
  record TimeToLive(TimeToLiveResult answer) implements PeerAnswer {}

  /// The answer to a question for a hash.
  sealed interface Hash extends PeerAnswer {}

  /// The hash of the member's keys.
  ///
  /// @param head the member's newest revision, which is not below that of the hash
  record Hashed(HashResult of, long head) implements Hash {}

  /// The member has not reached that revision yet.
  record FutureRevision(long head) implements Hash {}

  /// The member has already compacted that revision.
  record CompactedRevision(long compactRevision) implements Hash {}

  /// The versions that the member's program supports.
  ///
  /// @param version the API version, as `major.minor.patch`
  /// @param featureLevel the highest level that the program supports; the cluster may use a lower
  ///   one
  record Version(String version, int featureLevel) implements PeerAnswer {}

  /// The leader's answer to a change of the membership.
  record Change(Obstacle obstacle) implements PeerAnswer {
    /// What keeps the change out of the log.
    public enum Obstacle {
      /// No obstacle is known, so the change may be committed.
      NONE,
      /// The obstacle is temporary: another change is under way, or the leader is handing over.
      FOR_NOW,
      /// The learner is too far behind to vote.
      LEARNER_NOT_READY,
      /// The change would lead to an illegal configuration.
      ILLEGAL
    }
  }
}
