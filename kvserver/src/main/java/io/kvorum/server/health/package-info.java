/// What the members know about each other's health, and what they do about it.
///
/// [HealthRecorder] observes a member, and [HealthReporter] turns its state into a report, without
/// touching the log or the disk. On the `clock` thread, [ClusterMonitor] collects all reports twice
/// a second. From them, [DiskSpaceGuard] decides whether puts are rejected, and [LeadershipGuard]
/// moves leadership as the [LeadershipPolicy] says.
///
/// Priority moves leadership only to a *fit* voter: one that has been serving, keeping up, and free
/// of disk trouble for a while. An operator's `move-leader` overrides it for two minutes. Scripts
/// use that to drain a member, but a forgotten command must not leave an arbiter in charge.
///
/// [StalledDiskGuard] does not send clients away at the first sign of a stall, because the requests
/// that they have already sent would still time out. When it does, their connections stay open,
/// since the member can still renew leases.
@NullMarked
package io.kvorum.server.health;

import org.jspecify.annotations.NullMarked;
