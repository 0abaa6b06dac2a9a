package io.kvorum.replica.proposal;

import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.MembershipError;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The reason a proposal failed, and whether its command can still take effect.
public sealed interface ProposalFailure {
  /// Returns a description of the failure for logging.
  default String description() {
    return switch (this) {
      case NoLeader failure -> "no leader";
      case TooManyRequests failure -> "too many requests";
      case RequestTooLarge(int bytes) -> "request of " + bytes + " bytes is too large";
      case KeyTooLarge(int maxBytes) -> "key is larger than " + maxBytes + " bytes";
      case UpgradeRequired failure -> "not all members support the request";
      case ChangeRejected failure -> "membership change rejected";
      case StoppedBeforePropose failure -> "server stopped";
      case StoppedAfterPropose failure -> "server stopped";
      case SupersededBySnapshot failure -> "superseded by a snapshot";
      case TimedOut timeout ->
          switch (timeout.cause()) {
            case UNKNOWN -> "timed out";
            case LEADER_FAILURE -> "timed out, possibly due to a leader failure";
            case CONNECTION_LOST -> "timed out, possibly due to a lost connection";
          };
    };
  }

  /// The command has not been applied and never will be, so it is safe to retry.
  sealed interface NotApplied extends ProposalFailure {}

  /// The command may have taken effect, or still might. It is safe to retry only if it is
  /// idempotent.
  sealed interface Indeterminate extends ProposalFailure {}

  /// There was no leader for the entire request timeout. etcd returns `context deadline exceeded`.
  record NoLeader() implements NotApplied {}

  /// Too many proposals are pending, or the apply backlog is too large.
  record TooManyRequests() implements NotApplied {}

  /// The encoded command exceeds `max-request-bytes`, measured as in etcd.
  record RequestTooLarge(int encodedBytes) implements NotApplied {}

  /// The command puts a key that exceeds `max-key-bytes`.
  record KeyTooLarge(int maxBytes) implements NotApplied {}

  /// A member runs a version that does not support the command, or is down and its version is
  /// unknown.
  record UpgradeRequired() implements NotApplied {}

  /// The leader rejected the membership change.
  record ChangeRejected(MembershipError error) implements NotApplied {}

  /// The member stopped before the command was proposed.
  record StoppedBeforePropose() implements NotApplied {}

  /// The request timed out after the command was proposed.
  ///
  /// @param lateResult for a transaction, completes on any thread if this member applies it after
  ///   all. It may never complete
  record TimedOut(TimeoutCause cause, Optional<CompletableFuture<ApplyResult>> lateResult)
      implements Indeterminate {
    public TimedOut(TimeoutCause cause) {
      this(cause, Optional.empty());
    }
  }

  /// The member stopped after the command was proposed.
  record StoppedAfterPropose() implements Indeterminate {}

  /// This member installed a snapshot that may include the command. It will not apply that entry,
  /// so it never learns the result. In etcd, such a request times out.
  record SupersededBySnapshot() implements Indeterminate {}

  /// The likely cause of a timeout.
  enum TimeoutCause {
    /// The cause is unknown. etcd returns `request timed out`.
    UNKNOWN,
    /// The leader failed around the time the request started.
    LEADER_FAILURE,
    /// The member lost its connection to the leader, or the leader lost quorum.
    CONNECTION_LOST
  }
}
