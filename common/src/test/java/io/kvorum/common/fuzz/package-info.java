/// Support for the coverage-guided fuzzers of all modules. Start at
/// [io.kvorum.common.fuzz.FuzzTarget].
@NullMarked
package io.kvorum.common.fuzz;

import org.jspecify.annotations.NullMarked;
