/// Backups in etcd's snapshot format, a bbolt file followed by its SHA-256 hash
/// (spec/snapshot-file.md). This module is internal.
///
/// [StoreBackups] writes a backup of a running member, [OfflineBackup] of a stopped one, and
/// [ScheduledBackups] does so periodically. [BackupCheck] verifies a file, and [BackupRestore]
/// creates a data directory from it. [EtcdImport] converts a directory restored by etcdutl.
@NullMarked
package io.kvorum.backup;

import org.jspecify.annotations.NullMarked;
