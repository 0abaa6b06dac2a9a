/// Proposes validated commands to the log and reports the outcome of each: refused, done or
/// unknown. "Refused" is only reported if the command can never take effect (raft-B4).
///
/// Each command gets an identity (member, boot epoch, sequence) and is encoded once. It then waits
/// here until the thread `apply` answers it, it times out, or the member stops. The number of
/// waiting commands is limited. Any thread may submit a command. Its callback runs on the event
/// loop that the caller named, and each event loop receives the answers of one applied batch as one
/// task.
///
/// Start reading at `Proposals`.
@NullMarked
package io.kvorum.replica.proposal;

import org.jspecify.annotations.NullMarked;
