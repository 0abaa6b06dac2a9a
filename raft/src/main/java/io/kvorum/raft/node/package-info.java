/// Drives the Raft core. The `peer` thread feeds inputs and ticks to the core and performs the
/// resulting work in the order specified by `Ready`.
///
/// This package makes no protocol decisions. Other threads submit inputs through a bounded inbox.
/// Events are delivered to [io.kvorum.raft.node.RaftListener], and writes go through
/// `io.kvorum.raft.log`. Start reading at [io.kvorum.raft.node.RaftNode].
@NullMarked
package io.kvorum.raft.node;

import org.jspecify.annotations.NullMarked;
