/// The data directory of a member: its identity, the Raft log, the store and snapshots (decisions 3
/// and 10). Start at [MemberStorage], which opens all of them. [Foundation] initializes a new
/// directory.
///
/// Only the thread that starts the member uses these classes, unless they say otherwise.
@NullMarked
package io.kvorum.replica.data;

import org.jspecify.annotations.NullMarked;
