/// Implements linearizable reads: a read proceeds once this member has applied everything that was
/// committed when it arrived (raft-RI1 to raft-RI6).
///
/// At most one ReadIndex round is in flight; reads that arrive in the meantime join the next one.
/// Callbacks run on the event loop specified by the caller, and reads that become ready together
/// are dispatched as one task per loop. The applied index is written by the apply thread and can be
/// read from any thread.
///
/// Start with `LinearizableReads`. Leader-only operations that bypass the log also need a
/// `LeadershipVerifier`.
@NullMarked
package io.kvorum.replica.read;

import org.jspecify.annotations.NullMarked;
