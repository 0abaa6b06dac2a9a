/// Deterministic, single-threaded simulation of entire Raft groups (spec/raft.md §4). Runs the real
/// core, the real log and its recovery, and the same ordering rules as `RaftNode`, against a
/// simulated clock, network and disks.
///
/// A seed determines the cluster, its limits, which faults happen and how often, and the order of
/// all events. Black-box checkers verify each step against the invariants in spec/raft.md §2. Start
/// reading at [io.kvorum.raft.simulation.Simulation]; `raft/sim` runs it.
@NullMarked
package io.kvorum.raft.simulation;

import org.jspecify.annotations.NullMarked;
