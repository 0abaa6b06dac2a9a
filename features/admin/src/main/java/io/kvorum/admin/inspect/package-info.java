/// Implements the admin calls that work on keys: listing, search, leases, locks, history, diff, and
/// rollback (spec/admin.md §3 and §4).
///
/// Start reading at [StoreInspector]. It turns a call into a [StoreScan], which [ScanStream] runs
/// in short steps on the bulk pool.
///
/// - Listing: [ListScan] fills one [ChildPage] at a time with the children of a [Directory].
///   [HistoricalListing] does so for an earlier revision.
/// - Locks: [LockScan] finds the queues, and [QueueScan] tells who holds one. [QueueKey] has the
///   layouts of their keys.
/// - History and diff: [HistoryScan] and [DiffScan] read the past versions of a [Selection].
///   [RevisionResolver] finds the revision for a time.
/// - Rollback: [RollbackScan] has [RollbackPlanner] decide what to do with each key, and submits
///   the writes in transactions.
/// - Values: [ValueFormatter] decodes Kubernetes objects, and masks Secrets.
/// - Backups: [BackupInspector] offers history, diff, and rollback in the command line's own
///   process.
///
/// Permissions filter a result instead of rejecting the call, or a user with one prefix could not
/// list the root. Values are decoded here, so that a search sees their text, but clients compute
/// the diffs, which takes quadratic time. Masking Secrets prevents accidents, and is not access
/// control.
@NullMarked
package io.kvorum.admin.inspect;

import org.jspecify.annotations.NullMarked;
