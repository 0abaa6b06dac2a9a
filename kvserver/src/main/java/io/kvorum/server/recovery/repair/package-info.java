/// Replaces a damaged store with a snapshot from another member (decision 19, raft-S11).
///
/// [io.kvorum.server.recovery.repair.StoreRepair] runs on the damaged member, between closing it
/// and starting it again, and [io.kvorum.server.recovery.repair.RepairSource] runs on the others.
/// The decisions are in `RepairPolicy` and `SourceSelector`, which are pure.
///
/// 1. The member creates its `DamageMarker`. While that exists, no start opens the store.
/// 2. It fetches a snapshot that the source has scrubbed, and a majority has confirmed.
/// 3. It makes the log continue from the snapshot, in one atomic write.
/// 4. It moves the damaged database into the marker, and installs the snapshot.
/// 5. It renames the marker.
///
/// After a crash, the repair starts over, so it never has to recognize a partial result. A running
/// member could not be repaired by an ordinary snapshot, because it ignores one that is not ahead
/// (raft-S5). A damaged leader does not transfer leadership first, which would serve wrong data for
/// longer.
@NullMarked
package io.kvorum.server.recovery.repair;

import org.jspecify.annotations.NullMarked;
