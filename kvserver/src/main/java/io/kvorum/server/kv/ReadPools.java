package io.kvorum.server.kv;

import java.util.concurrent.Executor;

/// The thread pools for reads that are too expensive for an event loop (decision 39). Each
/// propagates the submitting call's gRPC context.
///
/// @param small runs the first attempt at every read, which aborts after about a millisecond
/// @param bulk runs reads that are too large for the small pool
/// @param streamed writes responses that exceed the read budget, blocking on flow control
public record ReadPools(Executor small, Executor bulk, Executor streamed) {}
