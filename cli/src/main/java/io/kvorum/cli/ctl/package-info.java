/// `kvorum ctl`, the command line client. It has etcdctl's commands for everything that Kvorum
/// serves.
///
/// [Main] finds the command in [Commands] and runs it with an [Invocation], which holds the parsed
/// arguments, the standard streams and the connections to the cluster. Each command, or small
/// family of commands, has a file of its own.
///
/// A `String` holds bytes in this program, one per `char` (see `io.kvorum.cli.ctl.golang`).
/// Commands run on the main thread and wait for their answers. Watches print on the client's
/// threads.
///
/// Loading classes takes most of the time of a command. So a command must load only the classes
/// that it needs.
@NullMarked
package io.kvorum.cli.ctl;

import org.jspecify.annotations.NullMarked;
