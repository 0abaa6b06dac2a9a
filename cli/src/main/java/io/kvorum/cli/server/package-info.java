/// `kvorum server`: runs one member as a process. This package owns everything that is global to
/// the JVM, such as signals, exit codes, and the training run for the AOT cache.
@NullMarked
package io.kvorum.cli.server;

import org.jspecify.annotations.NullMarked;
