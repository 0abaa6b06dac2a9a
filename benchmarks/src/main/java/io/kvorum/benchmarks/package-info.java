/// Side-by-side comparisons with etcd. These are not tests and never fail the build. See
/// `benchmarks/README.md` for how to run them, and `benchmarks/results` for the results.
@NullMarked
package io.kvorum.benchmarks;

import org.jspecify.annotations.NullMarked;
