/// Quorum computations: which index, read round or vote has the support of enough members.
///
/// Elections, commits, read confirmation and the leader's quorum check all use this package, so
/// joint majorities are defined in one place (Raft §6; raft-M5).
///
/// This package is pure and depends only on `membership`. Start reading at
/// [io.kvorum.raft.quorum.Quorum].
@NullMarked
package io.kvorum.raft.quorum;

import org.jspecify.annotations.NullMarked;
