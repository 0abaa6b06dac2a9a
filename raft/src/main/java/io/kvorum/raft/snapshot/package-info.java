/// Transfers snapshots from a leader to its followers (raft-S3, raft-S4). The leader checkpoints
/// its state machine and streams the files. The follower notifies its core only after all files are
/// complete and durable. See decision 10.
///
/// Each stream has a dedicated thread on both ends for blocking file and network I/O. This package
/// is independent of sockets and wire formats: a [io.kvorum.raft.snapshot.SnapshotConnection]
/// carries decoded messages, and the [io.kvorum.raft.snapshot.SnapshotStore] defines the file
/// contents. Start reading at [io.kvorum.raft.snapshot.SnapshotSender] and
/// [io.kvorum.raft.snapshot.SnapshotReceiver].
///
/// The sender offers a list of files, and the receiver replies with those that it has from an
/// earlier attempt (raft-S9). Another sender has other files, so a change of leader starts the
/// transfer over. If the receiver's verification fails, the sender verifies its own copy.
@NullMarked
package io.kvorum.raft.snapshot;

import org.jspecify.annotations.NullMarked;
