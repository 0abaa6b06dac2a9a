/// Grants, renews and expires leases (etcd API: Lease). The apply thread owns all lease state.
///
/// Grants and revocations are replicated ([LeaseCommands]). Deadlines are not: they exist only on
/// the leader and depend on its clock. To trace a keep-alive, read [ForwardingLessor],
/// [LocalLessor], [LeaseRequestHandler] and [LeaderLeases]. To trace an expiration, start at
/// [LeaderLeases].
///
/// A member catches up before it relays the leader's response to `TimeToLive`, because it may not
/// know yet that authentication has been enabled. The TTL is the leader's and the keys are its own,
/// so the two can be from different moments of the call.
@NullMarked
package io.kvorum.replica.lease;

import org.jspecify.annotations.NullMarked;
