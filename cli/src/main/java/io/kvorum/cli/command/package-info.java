/// The infrastructure shared by `kvorum ctl` and `kvorum snapshot`: global options, client
/// connections, signal handling and exit codes.
///
/// Start with [CommandRunner], which parses a command line and runs the selected command. Commands
/// perform all I/O through their [CommandContext].
@NullMarked
package io.kvorum.cli.command;

import org.jspecify.annotations.NullMarked;
