/// Proposes validated commands to Raft and reports each outcome: rejected, applied or unknown. A
/// command is reported as rejected only if it can never take effect (raft-B4).
///
/// Each command is assigned an ID (member, boot epoch, sequence) and encoded once. It stays pending
/// until the apply thread completes it, it times out, or the member stops. The number of pending
/// commands is bounded. Any thread can submit a command. Its callback runs on the event loop
/// specified by the caller, and each event loop receives the results of an applied batch as a
/// single task.
///
/// Start with `ProposalTracker`.
@NullMarked
package io.kvorum.replica.proposal;

import org.jspecify.annotations.NullMarked;
