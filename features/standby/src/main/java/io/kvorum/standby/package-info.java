/// Follows another cluster with identical revisions, and takes over from it (decision 28). Start at
/// [StandbyFeature]. On the leader, the `standby` thread runs one [FollowSession] after another. It
/// changes the store only by proposing steps, which every member applies in
/// `io.kvorum.replica.standby`.
///
/// - Following: [SourceWatch] → [RevisionBatcher] → [StepProposer]. [SnapshotCopier] makes the
///   first copy, [CopyVerifier] compares it with the source, and [MemberComparison] with each of
///   the source's members.
/// - Promotion: [StandbyService] proposes each step. The session then raises the [SourceFence], and
///   drains the source.
@NullMarked
package io.kvorum.standby;

import org.jspecify.annotations.NullMarked;
