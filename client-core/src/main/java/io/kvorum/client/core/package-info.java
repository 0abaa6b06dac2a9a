/// A Java client for Kvorum and any other server that implements the etcd v3 API.
///
/// [RpcClient] owns the connections and threads. [KvClient], [WatchClient], [LeaseClient],
/// [AuthClient], [ClusterClient] and [MaintenanceClient] expose the API. All calls are asynchronous
/// and thread-safe. When a call fails, [RpcException.Outcome] indicates whether it took effect.
/// Requests are small immutable values defined in this package; responses are the generated
/// protobuf messages.
///
/// Each stream's state is confined to its `SynchronizationContext`. Application code never runs
/// there, only on the client's executor.
///
/// Depends only on `proto`. Start reading at [RpcClient], then `CallExecutor` and
/// `ReconnectingStream`. `EndpointPool` holds the connections, the `tls` package secures them, and
/// `AuthTokenManager` supplies auth tokens.
@NullMarked
package io.kvorum.client.core;

import org.jspecify.annotations.NullMarked;
