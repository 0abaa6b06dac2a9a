/// Connects the replica to the peer transport: listens on the peer URLs, dials the other members,
/// and serves the HTTP endpoints that joining members query. Start at [PeerService]. [PeerEndpoint]
/// keeps the port open while members come and go.
@NullMarked
package io.kvorum.server.transport.peer;

import org.jspecify.annotations.NullMarked;
