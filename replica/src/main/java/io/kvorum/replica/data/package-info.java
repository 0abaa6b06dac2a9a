/// A member's data directory: its identity, the Raft log, the store and snapshots (decisions 7 and
/// 10). Start at [MemberStorage], which opens all of them. [BootstrapInfo] initializes a new
/// directory. [DiskSpaceMonitor] and [UndoWindowTrimmer] keep it within its disk.
///
/// Unless documented otherwise, these classes are confined to the thread that starts the member.
///
/// ```
/// <data-dir>/member/
///   LOCK              locked while the member runs
///   identity          see StoreIdentity; text, so that cat shows why a directory was rejected
///   incarnation       origin and ID; the log directory has a copy
///   known-peers       store UUID and latest boot of this member and each dialed peer
///   members.json      the member list, for when the store is unreadable
///   confirmed-index   where the latest snapshot was confirmed
///   log-epoch         with --wal-dir, the last boot epoch; older logs are rejected
///   last-scrub        its modification time schedules the scrub
///   archive-ages      how long the archive's bases have existed
///   forced            --force-new-cluster has taken effect
///   rolled-back       a peer has reported a rollback
///   wal/              the Raft log
///   db/, db-<index>/  RocksDB; the highest index is current
///   snap/             incoming and outgoing snapshots
///   tmp/              cleared at startup
///   damaged/          marks a damaged store; becomes repaired-<time>/
///   stale-<n>/        quarantined files; likewise in the log directory
///   converting/       scratch space for a switch in place
///   importing/        etcd's files; becomes etcd-original/
///   adoption          which of etcd's logs the cluster continued with
///   reverted          the directory was handed back to etcd
/// ```
///
/// **Installing a snapshot.** Each step is durable before the next begins. If the log starts after
/// the database's applied index, the member crashed before step 3, and completes it at startup.
///
/// 1. The files are written to `snap/incoming`, and verified.
/// 2. That becomes `snap/received-<term>-<index>`, and Raft writes a marker to the log (raft-S4).
/// 3. It becomes `db-<index>`, which makes it current.
/// 4. The old database is deleted after its last reader finishes.
///
/// **Deleting.** Only provably redundant files are deleted, and an I/O error never counts as a
/// missing file. Large files are not shrunk gradually. That would be gentler on the disk, but would
/// destroy the data behind every hard link and open reader.
///
/// **Swapped volumes.** A member checks its `DirectoryPin` after every wait, and before it deletes,
/// moves, or marks files. If a running member finds another volume, it stops and leaves RocksDB
/// open, because closing it rewrites files by path. The check and the action are not atomic, and an
/// import from etcd makes no checks.
@NullMarked
package io.kvorum.replica.data;

import org.jspecify.annotations.NullMarked;
