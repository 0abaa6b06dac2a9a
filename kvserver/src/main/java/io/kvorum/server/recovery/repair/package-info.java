/// Replaces a damaged store with a snapshot from another member (decision 19, raft-S11).
///
/// [io.kvorum.server.recovery.repair.StoreRepair] runs on the damaged member, between closing it
/// and starting it again, and [io.kvorum.server.recovery.repair.RepairSource] runs on the others.
/// The decisions are in `RepairPolicy` and `SourceSelector`, which are pure.
@NullMarked
package io.kvorum.server.recovery.repair;

import org.jspecify.annotations.NullMarked;
