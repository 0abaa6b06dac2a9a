/// Follows another cluster with identical revisions, and takes over from it (decision 67).
///
/// [io.kvorum.server.standby.Standby] is the entry point. On the leader, its `standby` thread runs
/// one `FollowSession` after another, which is the place to start reading. The thread owns all
/// other classes here, and changes the store only by proposing steps for
/// `io.kvorum.replica.standby`.
@NullMarked
package io.kvorum.server.standby;

import org.jspecify.annotations.NullMarked;
