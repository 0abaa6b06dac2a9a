/// Checks the limits on memory and on the cost of reads with real server processes. Memory is the
/// resident memory that the kernel reports. Times are compared only with other times of the same
/// run.
///
/// Start reading at [MemoryBoundsIT]. The tests print their figures, and `docs/evidence/soak.md`
/// lists some of them.
@NullMarked
package io.kvorum.e2e.bounds;

import org.jspecify.annotations.NullMarked;
