/// Replaces a damaged store with a snapshot from another member (decision 60, raft-S11).
///
/// [io.kvorum.server.repair.StoreRepair] runs on the damaged member, between closing it and
/// starting it again, and [io.kvorum.server.repair.RepairSource] runs on the others. The decisions
/// are in `RepairPolicy` and `SourceSelector`, which are pure.
@NullMarked
package io.kvorum.server.repair;

import org.jspecify.annotations.NullMarked;
