package io.kvorum.replica.proposal;

import io.kvorum.replica.command.MembershipRefusal;

/// Why a proposal has no result, and whether its command may still take effect.
public sealed interface ProposalFailure {
  /// The command is in no log and never will be, so it is safe to send it again.
  sealed interface NotDone extends ProposalFailure {}

  /// The command may have taken effect or may do so later. Only an idempotent command may be sent
  /// again.
  sealed interface Unknown extends ProposalFailure {}

  /// No leader was known during the whole request timeout. etcd answers `context deadline
  /// exceeded`.
  record NoLeader() implements NotDone {}

  /// Too many commands wait for the log, or applying lags too far behind committing.
  record TooManyRequests() implements NotDone {}

  /// The encoded command exceeds `max-request-bytes`, counted as etcd does.
  record RequestTooLarge(int encodedBytes) implements NotDone {}

  /// Some member has a program that does not know the command, or is down, so that nobody knows
  /// which program it has.
  record MembersOutdated() implements NotDone {}

  /// The leader has refused the membership change.
  record ChangeRefused(MembershipRefusal refusal) implements NotDone {}

  /// The member stopped before the command was handed to the log.
  record StoppedBefore() implements NotDone {}

  /// The request timeout passed after the command was handed to the log.
  record TimedOut(Suspicion suspicion) implements Unknown {}

  /// The member stopped after the command was handed to the log.
  record StoppedAfter() implements Unknown {}

  /// This member has installed a snapshot that may contain the command's effect. It will not apply
  /// the command's entry, so it never learns the result. In etcd such a request times out.
  record Overtaken() implements Unknown {}

  /// What probably delayed a command that timed out.
  enum Suspicion {
    /// Nothing is known. etcd: `request timed out`.
    NONE,
    /// A leader was lost around the time when the request started.
    LEADER_FAILURE,
    /// The member had lost its connection to the leader, or the leader its connection to the
    /// quorum.
    CONNECTION_LOST
  }
}
