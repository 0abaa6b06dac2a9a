/// Tests memory bounds and read costs against real server processes. Memory is measured as the RSS
/// reported by the kernel. Timings are compared only within a single run.
///
/// Start with [MemoryBoundsIT]. The tests print their measurements.
@NullMarked
package io.kvorum.e2e.bounds;

import org.jspecify.annotations.NullMarked;
