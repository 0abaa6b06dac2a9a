/// Immutable snapshots of the replicated metadata (members, alarms and the cluster version) and
/// their storage format. Start at [ClusterState].
@NullMarked
package io.kvorum.replica.state;

import org.jspecify.annotations.NullMarked;
