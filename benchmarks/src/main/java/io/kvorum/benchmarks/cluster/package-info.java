/// Measures how long a cluster takes to recover when a member joins, rejoins or fails.
@NullMarked
package io.kvorum.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
