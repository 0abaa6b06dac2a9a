/// `kvorum cluster`: runs several members on this machine, each as a process of its own.
///
/// Start at `ClusterCommand`. `ClusterPlan` turns the command line into each member's flags,
/// `ExistingCluster` checks them against the data, and `ClusterSupervisor` starts the members,
/// relays their logs, and stops them.
@NullMarked
package io.kvorum.cli.cluster;

import org.jspecify.annotations.NullMarked;
