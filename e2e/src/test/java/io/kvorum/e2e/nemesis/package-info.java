/// Runs clusters of real processes under load and faults, and checks whether their clients got
/// correct answers (decision 11). `e2e/nemesis` does this from the command line.
///
/// Start reading at [io.kvorum.e2e.nemesis.NemesisRun].
@NullMarked
package io.kvorum.e2e.nemesis;

import org.jspecify.annotations.NullMarked;
