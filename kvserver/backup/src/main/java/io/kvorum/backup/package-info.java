/// Backups in etcd's snapshot format, a bbolt file followed by its SHA-256 hash
/// (spec/snapshot-file.md). This module is internal.
///
/// [OnlineBackupSource] writes a backup of a running member, [OfflineBackup] of a stopped one, and
/// [BackupScheduler] does so periodically. [BackupVerifier] verifies a file, and [BackupRestore]
/// creates a data directory from it. The `adoption` package takes over etcd's directories.
@NullMarked
package io.kvorum.backup;

import org.jspecify.annotations.NullMarked;
