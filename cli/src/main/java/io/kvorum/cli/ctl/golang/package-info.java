/// Reads and writes texts like Go's standard library, including its error messages. etcdctl is a Go
/// program, and scripts rely on what it prints.
///
/// Here and in the whole program a `String` holds bytes, one per `char`, as strings in Go do. Keys
/// and values need not be valid UTF-8.
@NullMarked
package io.kvorum.cli.ctl.golang;

import org.jspecify.annotations.NullMarked;
