/// Measures how memory and the time of each operation depend on the size of the store. Start at
/// [SizeSuite].
@NullMarked
package io.kvorum.benchmarks.size;

import org.jspecify.annotations.NullMarked;
