/// The output formats `simple`, `json`, `fields` and `table`.
///
/// Scripts parse this output, so it matches etcdctl 3.7 byte for byte, inconsistencies included.
/// [OutputFormat] creates a [Printer], which prints API responses and [CommandReport]s.
@NullMarked
package io.kvorum.cli.output;

import org.jspecify.annotations.NullMarked;
