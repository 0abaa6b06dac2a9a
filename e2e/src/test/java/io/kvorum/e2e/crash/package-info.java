/// Repeatedly kills a real server under load and checks that no acknowledged write is lost, by
/// reading the retained history from the server and comparing every revision, byte for byte.
///
/// Half of the kills are followed by a simulated power failure, which discards everything the
/// process had written to its log and RocksDB files but not synced. Start with [CrashIT].
///
/// [PowerCutIT] makes the same comparison for three members on real file systems.
@NullMarked
package io.kvorum.e2e.crash;

import org.jspecify.annotations.NullMarked;
