/// The Raft protocol as a pure state machine.
///
/// This package has no threads, clocks, I/O, logging or randomness of its own. `RaftCore` consumes
/// inputs, including clock ticks, and returns a `Ready` that describes the work to do. The driver,
/// `io.kvorum.raft.node`, performs that work in the order `Ready` specifies. The same inputs and
/// seed produce the same effects on any JVM. Only the `peer` thread calls into this package.
///
/// It depends on `membership` and `quorum`; `log` and `node` depend on it. Start with `RaftCore`.
@NullMarked
package io.kvorum.raft;

import org.jspecify.annotations.NullMarked;
