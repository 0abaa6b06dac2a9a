/// The commands of `kvorum ctl` that use Kvorum's admin API, and that etcdctl does not have.
///
/// [AdminCommands] lists them. Each makes its calls through an [AdminSession], and prints text for
/// people or JSON for programs. All data from the server must pass through [Escaping]. The
/// responses of a stream are printed on the client's threads, one at a time, while the main thread
/// waits.
@NullMarked
package io.kvorum.cli.admin;

import org.jspecify.annotations.NullMarked;
