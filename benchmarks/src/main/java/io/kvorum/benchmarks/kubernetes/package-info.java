/// The load of a Kubernetes cluster. Start at [io.kvorum.benchmarks.kubernetes.ControlPlane].
/// [io.kvorum.benchmarks.kubernetes.ApiServer] runs a real API server instead.
///
/// The load is modeled on a recording of 12 minutes of kube-apiserver 1.34.3, with 23,400 objects
/// and 16 writes per second. That server had 190 connections, and the simulated one has only a few.
@NullMarked
package io.kvorum.benchmarks.kubernetes;

import org.jspecify.annotations.NullMarked;
