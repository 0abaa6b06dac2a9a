/// The basics that all server modules share: invariant checks, which remain enabled in production,
/// and the rules for creating [threads][io.kvorum.invariant.Threads] and
/// [files][io.kvorum.invariant.PrivateFiles].
///
/// A violation (`InvariantViolationException`) indicates a bug. It must propagate to the member's
/// fatal error handler, which halts the process. Never use it for expected failures. Start reading
/// at [io.kvorum.invariant.Invariant].
@NullMarked
package io.kvorum.invariant;

import org.jspecify.annotations.NullMarked;
