/// Runs clusters of real processes under load and injected faults, and checks that clients received
/// correct responses (decision 24). `e2e/nemesis` does this from the command line.
///
/// Start with [io.kvorum.e2e.nemesis.NemesisRun].
///
/// ## Damage
///
/// The cluster must recover from a [Damage] by itself. Its members run with `--auto-replace`, a
/// scrub every five seconds, and a quota of 32 MiB. Within three minutes, all members must be ready
/// voters with the same hash, no alarm may be active, and the expected remedy must have been used:
///
/// - After `wipe-disk`, `roll-back-boots`, or `flip-log-bit`, the member is replaced.
/// - After `roll-back-writes`, it is replaced too. But if the leader has changed or has sent a
///   snapshot, nothing can reveal the rollback, and the member may just catch up.
/// - After `flip-database-bit` or `alter-value`, the member is repaired.
/// - After `damage-several`, a minority is replaced or repaired. A majority waits and says why, and
///   has every write once the harness has undone the damage.
/// - During `hang-disk`, the member reports the stall, and the others commit without it.
/// - After `fill-quota`, the client frees space, and the members disarm their alarms.
///
/// The report says `overwritten` if a snapshot or a compaction has discarded the damaged data
/// before anything read it. Such a fault is not counted. It says `replaced by operator` if another
/// fault has left too few confirming peers for a repair (raft-S12). The harness has then wiped the
/// victim and disarmed the alarm, as an operator would.
///
/// Other faults disturb half of the recoveries, but some combinations are not tested. No partition
/// precedes a rollback, because a rolled-back member can help to elect one that lacks a committed
/// write. Only keys that the workers do not read are altered, because a member serves an altered
/// value until it notices the change. No other fault disturbs `damage-several`. The harness also
/// avoids removing a member during a recovery, a fourth repair, and SIGTERM or other fsync faults
/// on a hung disk.
@NullMarked
package io.kvorum.e2e.nemesis;

import org.jspecify.annotations.NullMarked;
