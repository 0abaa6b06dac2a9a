/// The load of a Kubernetes cluster, modeled on a recording of its API server. Start at
/// [io.kvorum.benchmarks.kubernetes.ControlPlane]. `benchmarks/README.md` lists the calls.
/// [io.kvorum.benchmarks.kubernetes.ApiServer] runs a real API server instead.
@NullMarked
package io.kvorum.benchmarks.kubernetes;

import org.jspecify.annotations.NullMarked;
