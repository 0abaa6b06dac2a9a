package io.kvorum.replica.peer;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.HashResult;

/// The response to a [PeerQuestion].
public sealed interface PeerAnswer {
  /// The response to a lease keep-alive.
  record KeepAlive(KeepAliveResult answer) implements PeerAnswer {}

  /// The response to a lease TTL lookup.
  ///
  /// @param answer omits the attached keys, which are unbounded in number and can be read locally
  ///   by any member
  record TimeToLive(TimeToLiveResult answer) implements PeerAnswer {}

  /// The response to a hash request.
  sealed interface Hash extends PeerAnswer {}

  /// The hash of the member's keyspace.
  ///
  /// @param head the member's current revision, which is at least the hashed revision
  record Hashed(HashResult of, long head) implements Hash {}

  /// The member has not reached the requested revision yet.
  record FutureRevision(long head) implements Hash {}

  /// The member has already compacted the requested revision.
  record CompactedRevision(long compactRevision) implements Hash {}

  /// The versions supported by the member's binary.
  ///
  /// @param version the API version, as `major.minor.patch`
  /// @param featureLevel the highest supported level; the cluster may be running at a lower one
  record Version(String version, int featureLevel) implements PeerAnswer {}

  /// The leader's response to a membership change.
  record Change(Obstacle obstacle) implements PeerAnswer {
    /// Why the change was not appended to the log.
    public enum Obstacle {
      /// The change has not been rejected and may be committed.
      NONE,
      /// Retryable: another change or a leadership transfer is in progress.
      FOR_NOW,
      /// The learner is too far behind to be promoted.
      LEARNER_NOT_READY,
      /// The change would result in an invalid configuration.
      ILLEGAL
    }
  }
}
