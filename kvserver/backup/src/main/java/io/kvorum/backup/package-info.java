/// Backups in etcd's snapshot format, a bbolt file followed by its SHA-256 hash
/// (spec/snapshot-file.md). This module is internal.
///
/// [OnlineBackupSource] writes a backup of a running member, and [OfflineBackup] of a stopped one.
/// [BackupVerifier] verifies a file, and [BackupRestore] creates a data directory from it.
@NullMarked
package io.kvorum.backup;

import org.jspecify.annotations.NullMarked;
