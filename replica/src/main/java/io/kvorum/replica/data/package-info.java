/// A member's data directory: its identity, the Raft log, the store and snapshots (decisions 7 and
/// 10). Start at [MemberStorage], which opens all of them. [BootstrapInfo] initializes a new
/// directory. [DiskSpaceMonitor] and [UndoWindowTrimmer] keep it within its disk.
///
/// Unless documented otherwise, these classes are confined to the thread that starts the member.
@NullMarked
package io.kvorum.replica.data;

import org.jspecify.annotations.NullMarked;
