/// The KV service. [KvService] validates each request and hands writes to `WriteExecutor` and reads
/// to `KvReadHandler`.
///
/// Small reads run on the event loop. `ReadExecutor` runs all others on a thread pool, within a
/// memory budget, and streams responses that exceed it.
@NullMarked
package io.kvorum.server.kv;

import org.jspecify.annotations.NullMarked;
