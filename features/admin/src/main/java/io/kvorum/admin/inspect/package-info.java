/// Implements the admin calls that work on keys: listing, search, leases, history, diff, and
/// rollback (spec/admin.md §3 and §4).
///
/// Each call is a [StoreScan], which [ScanStream] runs in short steps on the bulk pool. Start
/// reading at [StoreInspector].
///
/// [HistoryScan] and [DiffScan] read the past versions of a [Selection]. [RollbackScan] gets each
/// write from [RollbackPlanner], and submits guarded transactions. [BackupInspector] runs them on a
/// backup.
@NullMarked
package io.kvorum.admin.inspect;

import org.jspecify.annotations.NullMarked;
