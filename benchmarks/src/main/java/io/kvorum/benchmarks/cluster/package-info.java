/// Operations on the members of a benchmark.
@NullMarked
package io.kvorum.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
