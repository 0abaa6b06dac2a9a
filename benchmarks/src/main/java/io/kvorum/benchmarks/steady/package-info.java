/// Measures how background work affects client latency and how costs scale with store size. Covers
/// compaction, unsynced watchers, JVM pauses and key count.
@NullMarked
package io.kvorum.benchmarks.steady;

import org.jspecify.annotations.NullMarked;
