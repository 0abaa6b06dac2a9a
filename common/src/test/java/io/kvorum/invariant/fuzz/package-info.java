/// Support for the coverage-guided fuzzers of all modules. Start at
/// [io.kvorum.invariant.fuzz.FuzzTarget].
@NullMarked
package io.kvorum.invariant.fuzz;

import org.jspecify.annotations.NullMarked;
