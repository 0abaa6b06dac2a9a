/// Gets a failed member running again. [Supervisor] closes it, has its data recovered, and starts a
/// new one. An arrow is a call or a handoff, and `⇢` crosses to another member.
///
/// - The store is damaged (`repair`): `StoreRepair` → `SnapshotFetcher` ⇢ `RepairSource`, then
///   `DamagedStorage` installs the snapshot.
/// - The data directory is empty or stale (`replacement`): `AutoReplace` → `StartupLoop` ⇢
///   `ReplacementValidator`. `StaleFiles` quarantines the files, and the leader's `LearnerPromoter`
///   promotes the new member.
/// - A volume is swapped: `DirectoryPin` detects it, and the start begins again.
///
/// `FailureKind` decides which of these applies. Any other failure stops the server.
@NullMarked
package io.kvorum.server.recovery;

import org.jspecify.annotations.NullMarked;
