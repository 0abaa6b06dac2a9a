/// The on-disk Raft log: segment files, crash recovery, and the `log` writer thread.
///
/// The format is specified in decision 4 (`docs/decisions/0004-raft-log-format.md`), and rules
/// raft-W1 to raft-W14 in spec/raft.md §3. All writes run on the `log` thread, through
/// [io.kvorum.raft.log.LogWriter]; [io.kvorum.raft.log.LogStore#read] is thread-safe. All disk
/// access goes through [io.kvorum.raft.log.LogFiles] so that tests can simulate torn, lost and
/// failed writes.
///
/// Depends on the value types in `io.kvorum.raft` and `io.kvorum.raft.membership`, but not on the
/// core. Start reading at [io.kvorum.raft.log.SegmentedLog], then `LogRecovery`.
@NullMarked
package io.kvorum.raft.log;

import org.jspecify.annotations.NullMarked;
