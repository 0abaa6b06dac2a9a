package io.kvorum.server.kv;

import java.util.concurrent.Executor;

/// The pools that run the reads which do not fit on an event loop (decision 39). Each runs a task
/// in the context of the call that submits it.
///
/// @param small makes the first attempt at every read, and gives up after about a millisecond
/// @param bulk runs the reads that were too large for that
/// @param streamed writes responses that exceed the read budget, and blocks while the client reads
public record ReadThreads(Executor small, Executor bulk, Executor streamed) {}
