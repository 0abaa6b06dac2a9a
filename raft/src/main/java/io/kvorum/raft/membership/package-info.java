/// Group membership: member IDs, configurations, and the valid transitions between them (Raft §6,
/// thesis §4). Configurations are immutable; applying a change validates it and returns a new
/// configuration.
///
/// This package is pure: no threads, clocks, I/O, logging or randomness. It depends only on
/// `io.kvorum.common`. Start reading at [io.kvorum.raft.membership.Configuration].
@NullMarked
package io.kvorum.raft.membership;

import org.jspecify.annotations.NullMarked;
