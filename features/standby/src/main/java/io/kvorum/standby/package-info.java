/// Lets a cluster follow another one with identical revisions, and take over from it (decision 28).
/// Start at [StandbyFeature], and then read [FollowSession], which explains both.
///
/// The code uses these terms:
///
/// - The *source* is the cluster that is followed. It can be etcd, so only the client API is used.
/// - The *copy* is the source's data in the standby's own store.
/// - A *step* is a command in the standby's own Raft log, such as "apply these revisions". The
///   leader's `standby` thread reads from the source and proposes steps, and every member applies
///   them in `io.kvorum.replica.standby`. Nothing in this package writes to the store directly.
/// - The *record* is the standby's replicated state: its phase, and the progress of copying,
///   verifying, and promoting. A new leader continues from it.
/// - A *verification*, or *pass*, compares all keys with the source's.
/// - The *fence* is an alarm that makes the source reject writes during a promotion.
/// - To *stall* is to fail and keep retrying ([StallException]). To *stop* is to give up following
///   for good, and keep the copy ([SourceMismatchException]).
///
/// There are three main paths:
///
/// - Following: [SourceWatch] → [RevisionBatcher] → [StepProposer]. [SnapshotCopier] makes the
///   first copy, and [LeaseReconciler] keeps its leases up to date.
/// - Verifying: [VerificationSchedule] → [CopyVerifier] → [MemberComparison].
/// - Promoting: [StandbyService] writes the operator's requests to the log. [FollowSession] sees
///   them in the record, raises the [SourceFence], and copies the source's last writes.
///
/// [StandbyGate] refuses the calls that a standby cannot serve.
///
/// An exception on `apply` stops every member, and again after each restart. The leader therefore
/// checks the source's responses against the standby's [Capacity] before it proposes them.
///
/// A standby connects only to the endpoints in `--standby-of`. The URLs that the source advertises
/// often lead nowhere from another site, and would receive the root password.
///
/// While it does not follow, a standby refuses linearizable reads, but stays ready. A load balancer
/// must not lose it just when its source has died.
@NullMarked
package io.kvorum.standby;

import org.jspecify.annotations.NullMarked;
