/// Compares the Java client with jetcd. [ClientBenchmark] starts a server and one [ClientDriver]
/// process per library, and tells the drivers when to run.
@NullMarked
package io.kvorum.benchmarks.client;

import org.jspecify.annotations.NullMarked;
