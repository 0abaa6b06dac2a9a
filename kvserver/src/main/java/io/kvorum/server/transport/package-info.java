/// Sockets and protocols. `net` and `grpc` are the client port, `peer` is the peer port, and `tls`
/// secures both.
@NullMarked
package io.kvorum.server.transport;

import org.jspecify.annotations.NullMarked;
