/// A network between real processes, with faults that a test controls.
@NullMarked
package io.kvorum.e2e.proxy;

import org.jspecify.annotations.NullMarked;
