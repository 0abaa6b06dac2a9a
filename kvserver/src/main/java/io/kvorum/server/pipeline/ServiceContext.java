package io.kvorum.server.pipeline;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.admission.SnapshotPins;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.net.EventLoops;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The dependencies shared by a member's gRPC services. Each service builds its own components from
/// this context.
///
/// @param store used for metadata and maintenance; keys are read through `access`
/// @param clusterState supplies the members, alarms and cluster version as of the last applied
///   batch
/// @param snapshotPins bounds the disk space held by responses that are read from a snapshot
/// @param spills sorts the responses for which no memory is spare
public record ServiceContext(
    RpcTable rpcs,
    MvccStore store,
    StorageQuota quota,
    ServingState servingState,
    Supplier<RaftStatus> raftStatus,
    Supplier<ClusterState> clusterState,
    ResponseHeaders headers,
    AccessControl access,
    WriteExecutor writes,
    ReadIndexBarrier reads,
    SnapshotPins snapshotPins,
    SpillDirectory spills,
    EventLoops loops,
    Pools pools,
    LongSupplier nanoClock) {

  /// The thread pools for work that is too expensive for an event loop (decision 13). All but
  /// `backups` and `background` are shared fairly among clients and propagate the submitting call's
  /// gRPC context.
  ///
  /// @param smallReads runs the first attempt at every read, which aborts after about a millisecond
  /// @param bulkReads runs reads that are too large for `smallReads`
  /// @param streamedReads reads the pieces of streamed responses, so that they never wait for a
  ///   long scan
  /// @param leaseChecks authorizes keep-alives for leases with many keys
  /// @param decompression decompresses requests, and compresses responses
  /// @param passwords hashes and verifies passwords
  /// @param backups runs each backup on its own thread
  /// @param background runs tasks that can take minutes
  public record Pools(
      Executor smallReads,
      Executor bulkReads,
      Executor streamedReads,
      Executor leaseChecks,
      Executor decompression,
      Executor passwords,
      Executor backups,
      Executor background) {}
}
