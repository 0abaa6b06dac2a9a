/// The harness for end-to-end tests. It runs the packaged Kvorum, or etcd for comparison, as child
/// processes on loopback ports, and only ever signals processes that it started.
///
/// Start with [io.kvorum.e2e.ServerProcess] for one server, or [io.kvorum.e2e.cluster.Cluster] for
/// several. The tests need the packaged server, so they run in Maven's `integration-test` phase.
@NullMarked
package io.kvorum.e2e;

import org.jspecify.annotations.NullMarked;
