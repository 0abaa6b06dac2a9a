package io.kvorum.replica.proposal;

import io.kvorum.replica.command.MembershipRefusal;

/// The reason a proposal failed, and whether its command can still take effect.
public sealed interface ProposalFailure {
  /// The command is not in any log and never will be, so it is safe to retry.
  sealed interface NotDone extends ProposalFailure {}

  /// The command may have taken effect, or still might. It is safe to retry only if it is
  /// idempotent.
  sealed interface Unknown extends ProposalFailure {}

  /// There was no leader for the entire request timeout. etcd returns `context deadline exceeded`.
  record NoLeader() implements NotDone {}

  /// Too many proposals are pending, or the apply backlog is too large.
  record TooManyRequests() implements NotDone {}

  /// The encoded command exceeds `max-request-bytes`, measured as in etcd.
  record RequestTooLarge(int encodedBytes) implements NotDone {}

  /// A member runs a version that does not support the command, or is down and its version is
  /// unknown.
  record MembersOutdated() implements NotDone {}

  /// The leader rejected the membership change.
  record ChangeRefused(MembershipRefusal refusal) implements NotDone {}

  /// The member stopped before the command was proposed.
  record StoppedBefore() implements NotDone {}

  /// The request timed out after the command was proposed.
  record TimedOut(Suspicion suspicion) implements Unknown {}

  /// The member stopped after the command was proposed.
  record StoppedAfter() implements Unknown {}

  /// This member installed a snapshot that may include the command. It will not apply that entry,
  /// so it never learns the result. In etcd, such a request times out.
  record Overtaken() implements Unknown {}

  /// The likely cause of a timeout.
  enum Suspicion {
    /// The cause is unknown. etcd returns `request timed out`.
    NONE,
    /// The leader failed around the time the request started.
    LEADER_FAILURE,
    /// The member lost its connection to the leader, or the leader lost quorum.
    CONNECTION_LOST
  }
}
