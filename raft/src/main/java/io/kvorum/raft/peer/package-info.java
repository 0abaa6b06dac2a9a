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
@NullMarked
package io.kvorum.raft.peer;

import org.jspecify.annotations.NullMarked;
