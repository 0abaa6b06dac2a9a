/// The Lease service. Start at [LeaseService]. Grants and revocations go through the Raft log;
/// `KeepAliveStream` forwards keep-alives to the leader. Handlers run on the event loop of their
/// connection.
@NullMarked
package io.kvorum.server.lease;

import org.jspecify.annotations.NullMarked;
