/// The clients of the simulator. They are gRPC clients on simulated hosts, which report everything
/// that they see to the checkers. Start at [io.kvorum.simulation.workload.Workloads].
@NullMarked
package io.kvorum.simulation.workload;

import org.jspecify.annotations.NullMarked;
