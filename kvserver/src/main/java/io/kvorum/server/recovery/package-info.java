/// Gets a failed member running again, without restarting the process. [Supervisor] closes the
/// member, has its data recovered, and starts a new one. `FailureKind` selects one of three
/// recoveries, and any other failure stops the server. Below, `→` is a call or a handoff, and `⇢`
/// crosses to another member.
///
/// - **Repair.** The store is *damaged*, but the Raft log is intact. The member has broken no
///   promise, so it keeps its ID and gets a new store from a peer: `StoreRepair` →
///   `SnapshotFetcher` ⇢ `RepairSource`, then `DamagedStorage` installs the snapshot.
/// - **Replacement.** The data directory is empty or *stale*: it may have lost votes or log
///   entries, so the member needs a new ID. `AutoReplace` → `StartupLoop` ⇢ `ReplacementValidator`.
///   `StaleFiles` quarantines the files, and the leader's `LearnerPromoter` promotes the new
///   member.
/// - **Starting over.** Another volume has taken the place of a directory during a start or a
///   recovery. `DirectoryPin` detects that, and the start begins again.
@NullMarked
package io.kvorum.server.recovery;

import org.jspecify.annotations.NullMarked;
