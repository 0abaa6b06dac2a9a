/// The programs that `benchmarks/run embedded` starts in fresh JVMs. Each embeds one server, and
/// prints a line per measurement; see `Stopwatch`.
@NullMarked
package io.kvorum.benchmarks.probe;

import org.jspecify.annotations.NullMarked;
