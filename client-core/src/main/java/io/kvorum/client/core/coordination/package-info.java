/// Distributed locks, semaphores, and leader election. [Session] acquires them, [DurablePermit]
/// lets a permit outlive its session, and [LeaderObserver] follows the leader.
///
/// [QueuedKey] defines the protocol: how contenders queue and how to interpret responses.
/// [LockHandle] runs it for one lock, one request at a time ([RequestSequencer]). The server runs
/// the same protocol to serve `v3lockpb.Lock` and `v3electionpb.Election`. [CoordinationStore]
/// abstracts over the client and the server.
///
/// Internal, like the rest of `client-core`. Start reading at [Session].
///
/// A lost response never enqueues a client twice. If an earlier attempt may still be in flight, the
/// session does not reuse its key.
@NullMarked
package io.kvorum.client.core.coordination;

import org.jspecify.annotations.NullMarked;
