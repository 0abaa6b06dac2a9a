/// Alarms, the storage quota and automatic compaction (etcd API: Maintenance).
///
/// [AlarmCommands] runs on the apply thread. [AutoCompactor] is driven by the member's timer and
/// acts only on the leader. [AlarmDisarmer] acts on any member, for its own quota (decision 11).
///
/// The command that clears an alarm names the log index at which it was raised. A delayed one
/// therefore cannot clear an alarm that was raised again, or that a client raised on purpose. The
/// leader clears a removed member's alarm, but not that of a member that is down, whose quota it
/// does not know.
@NullMarked
package io.kvorum.replica.maintenance;

import org.jspecify.annotations.NullMarked;
