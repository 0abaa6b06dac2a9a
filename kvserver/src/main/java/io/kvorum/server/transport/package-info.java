/// Sockets and protocols. `net` is the client port, `http` and `gateway` respond to its HTTP
/// requests, `peer` is the peer port, and `tls` secures both.
@NullMarked
package io.kvorum.server.transport;

import org.jspecify.annotations.NullMarked;
