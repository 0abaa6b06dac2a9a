/// Checks that a client cannot make a member's shared threads do work that it has not paid for
/// (decision 13).
///
/// Start with [ProportionalWorkIT]. It builds each [AttackerState], sends the [Probes] through a
/// [Client], and reads the member's work from a [Meter], whose [MeterAgent] runs in the member's
/// JVM.
@NullMarked
package io.kvorum.e2e.scaling;

import org.jspecify.annotations.NullMarked;
