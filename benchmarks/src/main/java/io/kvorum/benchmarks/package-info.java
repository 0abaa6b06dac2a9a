/// JMH microbenchmarks and side-by-side comparisons with etcd. These are not tests: no result fails
/// the build. See `benchmarks/README.md` for how to run them, and `benchmarks/results` for results
/// with their machine and commit.
@NullMarked
package io.kvorum.benchmarks;

import org.jspecify.annotations.NullMarked;
