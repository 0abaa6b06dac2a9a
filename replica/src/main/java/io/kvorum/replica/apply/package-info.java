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
///
/// During a large command, the applier yields to serve keep-alives (decision 9). A lease changes
/// only after all of its keys have, and that batch is published before the next yield, so no client
/// learns that a lease is gone while its keys exist.
///
/// An embedded member applies no entry before it has synced it (decision 35). Holding back a flush
/// takes a callback from RocksDB's threads, which cannot reach an application's own class loader.
/// Pausing RocksDB's background work instead would wait for a running compaction, which a stalled
/// disk has stopped too.
@NullMarked
package io.kvorum.replica.apply;

import org.jspecify.annotations.NullMarked;
