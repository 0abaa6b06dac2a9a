/// Runs the server's request paths on a synthetic load, so that the JIT compiles them: before a
/// restarted member serves clients (decision 36), and to train the startup cache (decision 21).
///
/// Start at [ScratchWarmUp]. It starts a [ScratchCluster] in this JVM, and runs [SyntheticLoad] in
/// a child process.
///
/// The child process keeps the client side of gRPC out of the JIT's profiles, and returns its
/// memory when it exits. The scratch members use TLS and authentication if the real member does,
/// but never its keys, because a token that they signed would be valid for the real cluster. Local
/// users can connect to them, but they have none of the real data.
@NullMarked
package io.kvorum.cli.warmup;

import org.jspecify.annotations.NullMarked;
