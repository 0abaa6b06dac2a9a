package io.kvorum.replica.command;

import io.kvorum.lease.LeaseId;

/// The reason the state machine rejected a command. Rejections are deterministic across members and
/// leave the state unchanged. `GrpcErrors` maps each one to etcd's status code and message.
public sealed interface Rejection {
  /// The requested revision has been compacted. Also returned for a compaction at such a revision.
  record Compacted(RevisionBounds revisions) implements Rejection {}

  /// The requested revision is greater than the current revision.
  record FutureRevision(RevisionBounds revisions) implements Rejection {}

  /// A put, transaction or revoke refers to a lease that does not exist.
  record LeaseNotFound(LeaseId lease) implements Rejection {}

  /// A grant specifies a lease ID that already exists.
  record LeaseExists(LeaseId lease) implements Rejection {}

  /// A grant requests a TTL above 9,000,000,000 seconds.
  record LeaseTtlTooLarge(long ttlSeconds) implements Rejection {}

  /// A put sets `ignore_value` or `ignore_lease` on a key that does not exist.
  record KeyNotFound() implements Rejection {}

  /// The `ignore_value` puts in a transaction would copy too many bytes of existing values.
  record RetainedValuesTooLarge() implements Rejection {}

  /// The replicated NOSPACE alarm is active. Local free disk space cannot be used for this
  /// decision, because it differs between members.
  record NoSpace() implements Rejection {}

  /// The replicated CORRUPT alarm is active.
  record Corrupt() implements Rejection {}

  /// The limit on active alarms of one type has been reached.
  record TooManyAlarms() implements Rejection {}

  /// The change is invalid for the current membership.
  record Membership(MembershipError error) implements Rejection {}

  /// The principal lacks permission, or the user or role change is invalid.
  record Auth(AuthError error) implements Rejection {}

  /// The command is invalid for a standby, for its current phase, or for a cluster that is none.
  record Standby(StandbyError error) implements Rejection {}

  /// The requested revision and the bound it violates: the compacted or the current revision.
  record RevisionBounds(long requested, long bound) {}
}
