package io.kvorum.replica.command;

import io.kvorum.lease.LeaseId;

/// Why the state machine refuses a command. Every member refuses it for the same reason at the same
/// log index, and nothing is changed. `GrpcErrors` maps each reason to the status and text that
/// etcd sends.
public sealed interface Rejection {
  /// The requested revision is compacted. A compaction is also refused if its revision is already
  /// compacted.
  record Compacted(RevisionBounds revisions) implements Rejection {}

  /// The requested revision is higher than the newest one of the store.
  record FutureRevision(RevisionBounds revisions) implements Rejection {}

  /// A put, transaction or revoke names a lease that does not exist.
  record LeaseNotFound(LeaseId lease) implements Rejection {}

  /// A grant names a lease that already exists.
  record LeaseExists(LeaseId lease) implements Rejection {}

  /// A grant asks for more than 9,000,000,000 seconds.
  record LeaseTtlTooLarge(long ttlSeconds) implements Rejection {}

  /// A put is to keep the value or lease of a key that does not exist.
  record KeyNotFound() implements Rejection {}

  /// The puts of a transaction with `ignore_value` would copy too many bytes of stored values.
  record KeptValuesTooLarge() implements Rejection {}

  /// The replicated NOSPACE alarm is raised. The free disk space of a member must not decide this,
  /// because it differs between members.
  record NoSpace() implements Rejection {}

  /// The replicated CORRUPT alarm is raised.
  record Corrupt() implements Rejection {}

  /// The change is not possible with the current members.
  record Membership(MembershipRefusal refusal) implements Rejection {}

  /// The requester may not do this, or the change of users and roles is not possible.
  record Auth(AuthRefusal refusal) implements Rejection {}

  /// The requested revision, and the compacted or newest revision that excludes it.
  record RevisionBounds(long requested, long bound) {}
}
