package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.mvcc.HashResult;

/// The response to a [PeerRequest].
public sealed interface PeerResponse {
  /// The response to a lease keep-alive.
  record KeepAlive(KeepAliveResult response) implements PeerResponse {}

  /// The response to a lease TTL lookup.
  ///
  /// @param response omits the attached keys, which are unbounded in number and can be read locally
  ///   by any member
  record TimeToLive(TimeToLiveResult response) implements PeerResponse {}

  /// The response to a hash request.
  sealed interface Hash extends PeerResponse {
    /// Returns a description of the response for logging.
    default String description() {
      return switch (this) {
        case HashSuccess(HashResult hash, long current) -> hash + ", current revision " + current;
        case FutureRevision(long current) -> "only at revision " + current;
        case CompactedRevision(long compacted) -> "already compacted at " + compacted;
      };
    }
  }

  /// The hash of the member's keyspace.
  ///
  /// @param currentRevision the member's current revision, which is at least the hashed revision
  record HashSuccess(HashResult result, long currentRevision) implements Hash {}

  /// The member has not reached the requested revision yet.
  record FutureRevision(long currentRevision) implements Hash {}

  /// The member has already compacted the requested revision.
  record CompactedRevision(long compactRevision) implements Hash {}

  /// The versions supported by the member's binary.
  ///
  /// @param version the API version, as `major.minor.patch`
  /// @param featureLevel the highest supported level; the cluster may be running at a lower one
  record Version(String version, int featureLevel) implements PeerResponse {}

  /// A member's part of an admin call.
  record Admin(ByteString payload) implements PeerResponse {}

  /// The leader's response to a membership change.
  record Change(ChangeError error) implements PeerResponse {
    /// Why the change was not appended to the log.
    public enum ChangeError {
      /// The change has not been rejected and may be committed.
      NONE,
      /// Retryable: another change or a leadership transfer is in progress.
      RETRYABLE,
      /// The learner is too far behind to be promoted.
      LEARNER_NOT_READY,
      /// The change would result in an invalid configuration.
      INVALID,
      /// The member to replace does not exist.
      MEMBER_NOT_FOUND,
      /// The member to replace is not known to be down.
      MEMBER_IS_UP,
      /// An earlier replacement has not been promoted yet.
      REPLACEMENT_IN_PROGRESS,
      /// The leader is not connected to a quorum.
      UNHEALTHY
    }
  }
}
