/// The basics that all server modules share: invariant checks, which remain enabled in production,
/// and the rules for creating [threads][io.kvorum.common.Threads] and
/// [files][io.kvorum.common.PrivateFiles].
///
/// A violation (`InvariantViolationException`) indicates a bug. It must propagate to the member's
/// fatal error handler, which halts the process. Never use it for expected failures. Start reading
/// at [io.kvorum.common.Invariant].
@NullMarked
package io.kvorum.common;

import org.jspecify.annotations.NullMarked;
