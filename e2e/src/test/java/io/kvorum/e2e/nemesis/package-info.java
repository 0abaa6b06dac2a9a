/// Runs clusters of real processes under load and injected faults, and checks that clients received
/// correct responses (decision 24). `e2e/nemesis` does this from the command line.
///
/// Start with [io.kvorum.e2e.nemesis.NemesisRun].
@NullMarked
package io.kvorum.e2e.nemesis;

import org.jspecify.annotations.NullMarked;
