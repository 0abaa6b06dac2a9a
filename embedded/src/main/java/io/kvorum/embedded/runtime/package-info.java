/// Implements the embedded API on top of `KvorumServer`, inside the private class loader. Internal.
///
/// ```
/// TemporaryClusterBuilder, DurableMemberBuilder   validate the settings, and start a ClusterLauncher
/// EmbeddedCluster, EmbeddedMember        check the caller's request to a temporary cluster
/// TemporaryCluster                       restart, wipe, and reset
/// RunningDurableMember                   the production interface, which has no faults
/// ClusterAdmin                           leadership and commands
/// MemberSupervisor                       one member, across restarts
/// ServerRunner                           one run of that member
/// ```
///
/// A server is started and closed on its `ServerRunner`'s thread. Everything else runs on the
/// application's threads, and `EmbeddedCluster` serializes the calls that start or stop members.
///
/// A class loader does not isolate logger names and system properties, so gRPC and Netty are also
/// relocated at build time.
@NullMarked
package io.kvorum.embedded.runtime;

import org.jspecify.annotations.NullMarked;
