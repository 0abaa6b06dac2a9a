/// Compares Kvorum with etcd by alternating the same workloads on the same machine. Results are
/// reported as ratios.
@NullMarked
package io.kvorum.benchmarks.compare;

import org.jspecify.annotations.NullMarked;
