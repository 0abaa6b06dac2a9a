/// Kills a real server under load again and again, and checks that no acknowledged write is lost.
/// To do so, it reads the whole history from the server and compares every revision.
///
/// Half of the kills are followed by a simulated power failure, which removes everything that the
/// process had written to its log and to RocksDB's files, but not synced. Start reading at
/// [CrashIT].
@NullMarked
package io.kvorum.e2e.crash;

import org.jspecify.annotations.NullMarked;
