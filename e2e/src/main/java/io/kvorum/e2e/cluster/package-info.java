/// Clusters of real processes on this machine, whose members talk through a network with faults
/// that a test controls (decision 11).
///
/// Start reading at [io.kvorum.e2e.cluster.Cluster].
@NullMarked
package io.kvorum.e2e.cluster;

import org.jspecify.annotations.NullMarked;
