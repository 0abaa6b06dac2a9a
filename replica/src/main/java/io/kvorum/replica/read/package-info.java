/// Decides when a linearizable read may run: after this member has applied everything that was
/// committed when the read arrived (raft-RI1 to raft-RI6).
///
/// Only one ReadIndex round is outstanding at a time; reads that arrive meanwhile join the next
/// one. A callback runs on the event loop that its caller named. Reads that become ready together
/// reach a loop as one task. The thread `apply` writes the applied index, and any thread reads it.
///
/// Start reading at `LinearizableReads`. What only a leader may do without the log also needs a
/// `LeadershipProof`.
@NullMarked
package io.kvorum.replica.read;

import org.jspecify.annotations.NullMarked;
