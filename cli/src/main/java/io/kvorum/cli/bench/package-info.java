/// `kvorum bench`: one command for each workload of the load generator. Start at
/// [io.kvorum.cli.bench.Bench].
@NullMarked
package io.kvorum.cli.bench;

import org.jspecify.annotations.NullMarked;
