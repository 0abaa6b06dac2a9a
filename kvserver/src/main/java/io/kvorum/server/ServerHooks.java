package io.kvorum.server;

import io.grpc.ServerServiceDefinition;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.node.RaftNodeOptions;
import io.kvorum.replica.apply.ApplyLimits;
import io.kvorum.replica.data.LogRetentionLimits;
import io.netty.channel.Channel;

/// The points at which `kvorum-embedded` (decision 23) and the simulator (decision 24) extend a
/// server. A standalone server has no hooks.
///
/// The channel hooks run on the connection's event loop before any data flows, and must not block.
/// A handler that is added first in the pipeline sees the bytes on the wire, below TLS.
public interface ServerHooks {
  /// Leaves the server unchanged.
  ServerHooks NONE = new ServerHooks() {};

  /// Called for each connection that a client listener accepts.
  default void onClientChannel(Channel channel) {}

  /// Called for each connection of the peer transport, inbound or outbound. These carry all Raft
  /// messages, snapshots, and peer requests.
  default void onPeerChannel(Channel channel) {}

  /// Returns the service to expose in place of `service`, over both gRPC and the JSON gateway. It
  /// receives requests after they have been decoded and admitted. The calls that the lock and
  /// election services make internally bypass it.
  default ServerServiceDefinition decorate(ServerServiceDefinition service) {
    return service;
  }

  /// Returns the limits to use in place of `limits`, which have no setting. Called at each start of
  /// a member, like the other overloads.
  default StoreOptions tune(StoreOptions limits) {
    return limits;
  }

  default LogOptions tune(LogOptions limits) {
    return limits;
  }

  default LogRetentionLimits tune(LogRetentionLimits limits) {
    return limits;
  }

  default RaftNodeOptions tune(RaftNodeOptions limits) {
    return limits;
  }

  default ApplyLimits tune(ApplyLimits limits) {
    return limits;
  }

  default WatchLimits tune(WatchLimits limits) {
    return limits;
  }
}
