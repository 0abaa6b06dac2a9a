/// A deterministic machine for unmodified Java code: threads, clocks, sockets, files, and
/// randomness (decision 24). It knows nothing about Kvorum, except for its storage engine.
///
/// Everything runs on the thread that calls [io.kvorum.simulation.machine.Scheduler#run], and only
/// in a JVM that [io.kvorum.simulation.machine.SimulatorJvm] has started. Start there.
@NullMarked
package io.kvorum.simulation.machine;

import org.jspecify.annotations.NullMarked;
