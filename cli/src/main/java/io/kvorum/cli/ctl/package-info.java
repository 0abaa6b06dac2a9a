/// `kvorum ctl`, the command-line client. It implements etcdctl's common commands with the same
/// flags, output and exit codes.
///
/// [Ctl] is the entry point and lists the commands. Each command, or group of subcommands, is a
/// separate picocli class. Commands run on the main thread and block on their calls; only watches
/// print from the client's threads.
@NullMarked
package io.kvorum.cli.ctl;

import org.jspecify.annotations.NullMarked;
