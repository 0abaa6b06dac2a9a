/// Whole Raft groups on one thread, from one seed (spec/raft.md §4): the real core, the real log
/// with its recovery, and the shell's rules of order, on simulated time, network and disks.
///
/// A seed determines the cluster, its limits, which faults happen and how often, and the order of
/// all events. Witnesses without any knowledge of the implementation compare each step with the
/// invariants of spec/raft.md §2. Start reading at [io.kvorum.raft.simulation.Simulation];
/// `raft/sim` runs it.
@NullMarked
package io.kvorum.raft.simulation;

import org.jspecify.annotations.NullMarked;
