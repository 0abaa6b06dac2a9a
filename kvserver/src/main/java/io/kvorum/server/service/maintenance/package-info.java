/// The Maintenance service: status, alarms, hashes, defragmentation, snapshot downloads and
/// leadership transfer. Start at [MaintenanceService]. Blocking work runs on background threads.
///
/// A backup passes through [SnapshotDownload] → `OnlineBackupSource` → `BackupWriter` →
/// `BoltWriter`.
@NullMarked
package io.kvorum.server.service.maintenance;

import org.jspecify.annotations.NullMarked;
