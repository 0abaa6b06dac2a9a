/// The gRPC services of the client API: what etcd calls `v3rpc`.
///
/// A call arrives on the event loop of its connection and never blocks it. The package `call`
/// checks the call and identifies the client. A service of this package then proposes a command
/// through `Writes`, or runs a read through `ConfirmedReads` once it is linearizable. The package
/// `range` serves all range requests and reads those with many keys on thread pools. The package
/// `watch` serves watches.
///
/// Start reading at [KvService].
@NullMarked
package io.kvorum.server.grpc;

import org.jspecify.annotations.NullMarked;
