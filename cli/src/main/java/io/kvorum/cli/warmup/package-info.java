/// Runs the server's request paths on a synthetic load, so that the JIT compiles them: before a
/// restarted member serves clients (decision 36), and to train the startup cache (decision 21).
///
/// Start at [ScratchWarmUp]. It starts a [ScratchCluster] in this JVM, and runs [SyntheticLoad] in
/// a child process.
@NullMarked
package io.kvorum.cli.warmup;

import org.jspecify.annotations.NullMarked;
