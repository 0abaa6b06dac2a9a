/// The Maintenance service: status, alarms, hashes, defragmentation, snapshot downloads and
/// leadership transfer. Start at [MaintenanceService]. Blocking work runs on background threads.
@NullMarked
package io.kvorum.server.maintenance;

import org.jspecify.annotations.NullMarked;
