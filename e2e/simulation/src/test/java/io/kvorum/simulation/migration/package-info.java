/// Switches from etcd while faults and an unrestricted operator interfere. The same run works in
/// the simulator and, in the nemesis, with real processes.
///
/// Start with [MigrationRun]. The [Ledger] has the oracles.
@NullMarked
package io.kvorum.simulation.migration;

import org.jspecify.annotations.NullMarked;
