/// The peer transport: length-prefixed protobuf frames over TCP or TLS. See decision 5.
///
/// There is normally one connection per direction. If a peer cannot be dialed, messages to it are
/// sent over the connection that it opened. A member that has missed the addition of a peer learns
/// its address from that peer (`Introductions`).
///
/// A single event loop owns all connections. File writes and DNS lookups run on other threads so
/// that a slow disk or resolver never delays a heartbeat. Senders only add messages to bounded
/// queues. Delivery is at most once: messages can be lost, and heartbeats can be reordered ahead of
/// other messages. The transport also carries server messages, which are opaque payloads exchanged
/// by the layer above Raft.
///
/// Each snapshot uses a dedicated connection with a blocking API (`SnapshotDialer`,
/// `SnapshotChannel`).
///
/// This is the only package in the module that uses Netty and the generated peer messages. It
/// depends on the core's value types, the file abstractions in `log`, and the messages in
/// `snapshot`. Certificates are handled by the server, which implements
/// [io.kvorum.raft.peer.PeerTlsProvider].
///
/// ```
/// outbound:  PeerLinks → PeerLink (one per peer) → PeerDialer ─┐
///                                                              ├→ MessageConnection
/// inbound:   PeerServer → InboundHandshakeHandler ─────────────┘
/// ```
///
/// **Handshakes.** Both sides validate a handshake, or a member that has lost its vote could vote
/// again over a connection that a peer opened. The dialer persists the peer's identity before it
/// sends, and the acceptor sends nothing until then. A failed dial closes nothing: unless the
/// dialer has restarted, the acceptor keeps the old connection until a message arrives on the new
/// one.
///
/// **Unknown peers.** At a limit, the oldest or largest of their connections is closed instead of
/// the newest, so idle ones cannot lock out a real member. An introduction gives its sender no new
/// power, because whoever passes the handshake could also append a membership change as a leader. A
/// member whose incarnation has no ID ignores introductions. Its directory may have been wiped, and
/// a new peer has no record that would show that.
///
/// **TLS.** A member can have both plaintext and TLS URLs, so that a running cluster can be
/// migrated. It starts sending on an inbound plaintext connection only while it or that peer has a
/// plaintext URL, and with only TLS URLs, it ignores an introduction that arrives in plaintext.
///
/// A message of an unknown type is skipped, so that a later release can add one. A member whose
/// heap is too small for an entry keeps closing the connection until it gets a larger heap.
@NullMarked
package io.kvorum.raft.peer;

import org.jspecify.annotations.NullMarked;
