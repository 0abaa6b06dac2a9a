/// The Lease service. Start at [LeaseService]. Grants and revocations go through the Raft log;
/// `KeepAliveStream` forwards keep-alives to the leader. Handlers run on the event loop of their
/// connection.
///
/// A keep-alive passes through `ForwardingLessor`, and on the leader, `LocalLessor` →
/// `LeaseRequestHandler` → `LeaseDeadlines`. It is not logged, so `ForwardingLessor` confirms the
/// leader's term before the response. When a lease expires, the leader proposes its revocation.
@NullMarked
package io.kvorum.server.service.lease;

import org.jspecify.annotations.NullMarked;
