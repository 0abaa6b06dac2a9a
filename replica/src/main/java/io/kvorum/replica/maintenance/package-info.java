/// Alarms, the storage quota and automatic compaction (etcd API: Maintenance).
///
/// [AlarmCommands] runs on the apply thread. [AutoCompactor] is driven by the member's timer and
/// acts only on the leader. [AlarmDisarmer] acts on any member, for its own quota (decision 11).
@NullMarked
package io.kvorum.replica.maintenance;

import org.jspecify.annotations.NullMarked;
