/// The network and response faults of a temporary cluster.
///
/// Start at `FaultInjector`, which tracks a cluster's active faults. Each member has a
/// `MemberFaults`, which implements the server's hooks and outlives its restarts. It installs
/// `TrafficShaper` on client connections, `Blackhole` on the peer connections of an isolated
/// member, and `ResponseDropper` on the gRPC services.
///
/// The channel handlers are confined to their event loops. Everything else is thread-safe.
@NullMarked
package io.kvorum.embedded.runtime.fault;

import org.jspecify.annotations.NullMarked;
