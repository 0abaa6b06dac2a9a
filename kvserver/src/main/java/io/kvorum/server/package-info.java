/// Kvorum as a library. Start at [KvorumServer]. All subpackages are internal, even where their
/// types are public, and may change in any release.
///
/// Four classes assemble a server:
///
/// - [KvorumServer] creates what outlives a member: the listeners, the metrics, and the
///   `Supervisor`.
/// - [LocalMember] opens the data directory, creates the background services, and runs the startup.
/// - [Replica] connects Raft, the applier, and the peers.
/// - [ClientApi] creates the gRPC services and their pipeline, on the member's [MemberBackend].
@NullMarked
package io.kvorum.server;

import org.jspecify.annotations.NullMarked;
