/// The checkers of the simulator. They use none of the server's logic: a response must be what
/// [io.kvorum.simulation.check.ReferenceStore] computes, or the run fails with a
/// [io.kvorum.simulation.check.Violation]. Start at [io.kvorum.simulation.check.AppliedHistory].
@NullMarked
package io.kvorum.simulation.check;

import org.jspecify.annotations.NullMarked;
