/// Checks that a client cannot make a member's shared threads do work that it has not paid for
/// (decision 13).
///
/// Start with [ProportionalWorkIT]. It builds each [AttackerState], sends the [Probes] through a
/// [Client], and reads the member's work from a [Meter], whose [MeterAgent] runs in the member's
/// JVM.
///
/// The gate checks only the counts that do not depend on timing: those of single requests, without
/// Netty and gRPC. The full tier checks the rest. Work that depends only on elapsed time is kept
/// out of the counts. The agent disables two timers and skips a busy wait in Netty's task queue,
/// and the members send few heartbeats.
@NullMarked
package io.kvorum.e2e.scaling;

import org.jspecify.annotations.NullMarked;
