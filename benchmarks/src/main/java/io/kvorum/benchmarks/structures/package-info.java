/// JMH benchmarks for the data structures on the hot path of writes, reads, events and keep-alives.
/// They use each module's public API and measure time and allocation per operation. Each benchmark
/// verifies that its work was actually done. Temporary directories are created in `java.io.tmpdir`
/// and deleted afterward.
@NullMarked
package io.kvorum.benchmarks.structures;

import org.jspecify.annotations.NullMarked;
