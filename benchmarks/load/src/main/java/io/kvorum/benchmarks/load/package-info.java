/// The load generator behind `kvorum bench` and `benchmarks/compare`. It works with any etcd v3
/// server and measures latency, throughput, and client and server resource usage.
@NullMarked
package io.kvorum.benchmarks.load;

import org.jspecify.annotations.NullMarked;
