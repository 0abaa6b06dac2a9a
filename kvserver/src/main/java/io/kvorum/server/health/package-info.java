/// What the members know about each other's health, and what they do about it.
///
/// [HealthRecorder] observes a member, and [HealthReporter] turns its state into a report, without
/// touching the log or the disk. On the `clock` thread, [ClusterMonitor] collects all reports twice
/// a second. From them, [DiskSpaceGuard] decides whether puts are rejected, and [LeadershipGuard]
/// moves leadership as the [LeadershipPolicy] says.
@NullMarked
package io.kvorum.server.health;

import org.jspecify.annotations.NullMarked;
