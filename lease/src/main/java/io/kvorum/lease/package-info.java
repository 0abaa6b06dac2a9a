/// Lease state. Every member knows which leases exist, but only the leader tracks when they expire.
///
/// [LeaseRegistry] is replicated: the same log produces the same leases on every member. Deadlines
/// are not. [LeaseDeadlines] holds them on the leader and is discarded when it steps down.
///
/// This module uses no threads, clocks, loggers or randomness. Methods take the time as an
/// argument, in nanoseconds since the member started. All mutable state is confined to the apply
/// thread.
///
/// Start with [LeaseRegistry], then [LeaseDeadlines].
@NullMarked
package io.kvorum.lease;

import org.jspecify.annotations.NullMarked;
