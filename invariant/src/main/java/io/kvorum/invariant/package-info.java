/// Invariant checks shared by all modules. They remain enabled in production.
///
/// A violation (`InvariantViolationException`) indicates a bug. It must propagate to the member's
/// fatal error handler, which halts the process. Never use it for expected failures. Start reading
/// at [io.kvorum.invariant.Invariant].
@NullMarked
package io.kvorum.invariant;

import org.jspecify.annotations.NullMarked;
