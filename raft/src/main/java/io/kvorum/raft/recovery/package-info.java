/// The safety rules for recovering a member without an operator: replacing a voter that has lost
/// its log, and repairing one that has lost only its state (spec/raft.md §1.7, §1.8).
///
/// This package is pure, so the server and the simulator run the same decisions. Start reading at
/// [io.kvorum.raft.recovery.ReplacementPolicy] or [io.kvorum.raft.recovery.HashVote].
@NullMarked
package io.kvorum.raft.recovery;

import org.jspecify.annotations.NullMarked;
