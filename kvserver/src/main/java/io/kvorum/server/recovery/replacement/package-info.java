/// The starting member's side of `--auto-replace` (decision 16). Start at [AutoReplace].
///
/// Raft assumes that a member never forgets a vote or a log entry. A member whose disk was wiped or
/// rolled back has forgotten some, so it must not return under its ID (raft-M12). Instead, it asks
/// the cluster to *replace* it: to remove that ID, and to add a learner with a new one.
///
/// [ReportCollector] asks the peers what they know, [StartupPolicy] decides what that means for the
/// data directory, and [StartupLoop] acts on the decision until the member can start. All of this
/// blocks the thread that starts the member. [StalenessMonitor] keeps watch afterward.
///
/// The package uses these terms:
///
/// * A data directory is *empty*, *stale* if it may have lost votes or entries, and otherwise
///   *usable*.
/// * To *quarantine* a directory is to move its files to a subdirectory, which leaves it empty.
/// * A *report* is a member's description of itself and its cluster, served on its peer port.
/// * The *seeds* are the peers that are asked for a report first: those that the configuration or
///   the directory names.
/// * An *incarnation* is one life of a cluster, from its bootstrap, restore, or forced recovery.
///   Incarnations can have the same cluster and member IDs, but different data (decision 20).
/// * A member's *predecessor* is the entry of the membership that has its peer URLs or its name.
///
/// An empty directory takes an initial member's ID only if every other voter confirms that it was
/// never used. With only a majority, two wiped members of three would confirm each other. Members
/// that were added later are not in `--initial-cluster`, but keep dialing their peers, so the
/// initial members listen for a few seconds before they bootstrap.
@NullMarked
package io.kvorum.server.recovery.replacement;

import io.kvorum.server.member.bootstrap.ReportCollector;
import org.jspecify.annotations.NullMarked;
