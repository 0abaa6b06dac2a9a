/// Backups in etcd's snapshot format, a bbolt file followed by its SHA-256 hash
/// (spec/snapshot-file.md). This module is internal.
///
/// [OnlineBackupSource] writes a backup of a running member, and [OfflineBackup] of a stopped one.
/// [BackupVerifier] verifies a file, and [BackupRestore] creates a data directory from it.
///
/// **Writing.** The file is in revision order, so versions whose history has been compacted are
/// sorted externally. The sort carries small values along only if the disk has room, and otherwise
/// looks them up afterward. A restore, an adoption, and a standby's copy all drop the sub-revisions
/// of compacted versions, so the writer renumbers them. Keeping them in the store would change the
/// bytes of a replicated command. The writer also checks the order of every key, because an invalid
/// file would be noticed only when it is needed.
///
/// **Restoring.** The file is untrusted input. The keys at the compacted revision are written in
/// key order, because in the file's order RocksDB would merge its files more often the larger the
/// store gets. A restored member starts at index 2 (raft-M14), so that its leader sends a snapshot
/// to a member that was started empty by mistake.
///
/// The restore does not choose the final revision, because the members are restored at different
/// times. It marks the membership, and the first member to publish its attributes supplies the time
/// (`RevisionBump`). Earlier builds refuse the mark, and it is gone afterward, so it needs no
/// feature level.
///
/// While the first pass runs, a proxy could close the idle stream. Clients that are known to skip
/// empty messages therefore get those as heartbeats. Others do not, because JSON omits an empty
/// blob, and a script would decode `null`.
@NullMarked
package io.kvorum.backup;

import org.jspecify.annotations.NullMarked;
