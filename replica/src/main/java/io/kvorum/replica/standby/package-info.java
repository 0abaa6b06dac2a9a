/// The replicated side of a standby (decision 28). The apply thread owns all of its state.
///
/// [io.kvorum.replica.standby.StandbyCommands] has the phases, and
/// [io.kvorum.replica.kv.RevisionReplayer] applies the source's revisions. The commands come from
/// `io.kvorum.standby`.
@NullMarked
package io.kvorum.replica.standby;

import org.jspecify.annotations.NullMarked;
