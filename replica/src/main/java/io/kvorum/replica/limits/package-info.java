/// Limits derived from the heap size, the machine's memory and the maximum request size. All are
/// immutable values.
@NullMarked
package io.kvorum.replica.limits;

import org.jspecify.annotations.NullMarked;
