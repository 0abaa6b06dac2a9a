/// Applies committed entries to the state machine. Start at [Applier], then read [StateMachine],
/// which dispatches each command to its feature package.
///
/// The apply thread owns all mutable state here. It drains its inbox, executes the commands in one
/// write batch, and commits the batch. It then publishes the results in order: watch events, the
/// applied index, and finally the responses. Other threads see only immutable, published values.
///
/// Entries arrive through [ApplyAheadFilter], often before this member has synced them. Meanwhile,
/// [Prefetcher] has read the records that they need.
///
/// Applying an entry is deterministic: it must not depend on clocks, randomness or hash iteration
/// order.
@NullMarked
package io.kvorum.replica.apply;

import org.jspecify.annotations.NullMarked;
