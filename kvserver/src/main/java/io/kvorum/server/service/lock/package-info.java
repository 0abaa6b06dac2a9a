/// Implements etcd's `v3lockpb.Lock` and `v3electionpb.Election` services (spec/api.md §3.8), for
/// clients that do not build locks and elections from keys and leases themselves.
///
/// The services reuse the lock and election recipes of the Java client
/// ([io.kvorum.client.core.coordination]). [CallScopedStoreFactory] executes the resulting requests
/// with the caller's credentials. A waiting [QueuedCall] holds two watchers but no thread.
///
/// [CoordinationServices] creates both services. Start reading at [LockService].
@NullMarked
package io.kvorum.server.service.lock;

import org.jspecify.annotations.NullMarked;
