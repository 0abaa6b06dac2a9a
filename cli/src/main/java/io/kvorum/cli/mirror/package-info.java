/// `kvorum mirror`: replicates the keys and leases of a source cluster to a destination cluster.
///
/// Start at [Mirror]. It reads the destination's [ProgressMarker], syncs the destination to one
/// source revision ([KeyDiff]), and then replays the source's events ([WritePipeline]). Any
/// inconsistency raises [ResyncException], which restarts from the diff.
///
/// Everything runs on the main thread, except that [SourceEvents] is fed by the client's threads.
@NullMarked
package io.kvorum.cli.mirror;

import org.jspecify.annotations.NullMarked;
