/// The infrastructure shared by `kvorum ctl`, `kvorum snapshot` and `kvorum mirror`: global
/// options, client connections, signal handling and exit codes.
///
/// Start at [CommandRunner], which parses a command line and runs the command it selects. A command
/// reaches the outside world only through its [CommandContext].
@NullMarked
package io.kvorum.cli.command;

import org.jspecify.annotations.NullMarked;
