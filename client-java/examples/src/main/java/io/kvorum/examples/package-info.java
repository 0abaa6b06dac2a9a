/// Short programs that show how to use the Java client. Each is a single file that depends on no
/// other example.
@NullMarked
package io.kvorum.examples;

import org.jspecify.annotations.NullMarked;
