/// Measures backups, restores, and a member with a large store.
@NullMarked
package io.kvorum.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
