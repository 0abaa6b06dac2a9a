/// The internal, protocol-level client for the etcd v3 API. It is not published: applications use
/// `io.kvorum.client`, which is built on it, as are the server and the `kvorum` program (decision
/// 22).
///
/// [RpcClient] owns the connections and threads. [KvClient], [WatchClient], [LeaseClient],
/// [AuthClient], [ClusterClient] and [MaintenanceClient] expose the services. All calls are
/// asynchronous and thread-safe. When a call fails, [RpcException.Outcome] indicates whether it
/// took effect. Requests are small immutable values defined in this package; responses are the
/// generated protobuf messages.
///
/// The client does its own work on the I/O threads and one timer. Each stream's state is confined
/// to its `SynchronizationContext`. Futures complete on the client's executor, and each watch calls
/// its observer on an executor of its own.
///
/// Depends only on `proto`. Start reading at [RpcClient], then `CallExecutor` and
/// `ReconnectingStream`. `EndpointPool` chooses among the connections, the `tls` package secures
/// them, and `AuthTokenManager` supplies auth tokens.
@NullMarked
package io.kvorum.client.core;

import org.jspecify.annotations.NullMarked;
