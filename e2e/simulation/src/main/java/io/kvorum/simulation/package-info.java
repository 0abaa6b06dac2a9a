/// Runs whole clusters of real servers in virtual time, from a seed (decision 24). `e2e/sim` starts
/// it, and [io.kvorum.simulation.Simulation] shows one run from top to bottom.
@NullMarked
package io.kvorum.simulation;

import org.jspecify.annotations.NullMarked;
