/// A Java client for Kvorum and any other server that implements the etcd v3 API.
///
/// [Client] owns the connections and threads. [Kv], [Watch], [Lease], [Auth], [Members] and
/// [Maintenance] expose the API. All calls are asynchronous and thread-safe. When a call fails,
/// [ClientException.Outcome] indicates whether it took effect. Requests are small immutable values
/// defined in this package; responses are the generated protobuf messages.
///
/// Each stream's state is confined to its `SynchronizationContext`. Application code never runs
/// there, only on the client's executor.
///
/// Depends only on `proto`. Start reading at [Client], then `CallExecutor` and
/// `ReconnectingStream`. `EndpointPool` holds the connections, the `tls` package secures them, and
/// `AuthTokenManager` supplies auth tokens.
@NullMarked
package io.kvorum.client;

import org.jspecify.annotations.NullMarked;
