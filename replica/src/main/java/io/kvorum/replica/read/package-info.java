/// Implements linearizable reads: a read proceeds once this member has applied everything that was
/// committed when it arrived (raft-RI1 to raft-RI6).
///
/// A read starts a ReadIndex round of its own, or shares the next one if many are in flight.
/// Callbacks run on the event loop specified by the caller, and reads that become ready together
/// are dispatched as one task per loop. The applied index is written by the apply thread and can be
/// read from any thread.
///
/// Start with `LinearizableReads`.
@NullMarked
package io.kvorum.replica.read;

import org.jspecify.annotations.NullMarked;
