/// The cluster harness: local server processes, with optional network, disk and clock fault
/// injection (decision 24).
///
/// Start with [io.kvorum.e2e.cluster.Cluster].
@NullMarked
package io.kvorum.e2e.cluster;

import org.jspecify.annotations.NullMarked;
