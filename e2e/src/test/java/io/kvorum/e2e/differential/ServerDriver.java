package io.kvorum.e2e.differential;

import com.google.protobuf.Message;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/// A client for one of the two servers being compared.
///
/// In responses, the header's IDs and term and any server-assigned lease IDs are replaced with the
/// values the script uses.
final class ServerDriver implements AutoCloseable {

  private static final int MAX_RESPONSE_BYTES = 256 << 20;

  private final Implementation implementation;
  private final ManagedChannel channel;
  private final ServerIdentity identity;
  private final LeaseAliases aliases = new LeaseAliases();
  private final KVGrpc.KVStub kv;
  private final LeaseGrpc.LeaseStub leases;
  private final MaintenanceGrpc.MaintenanceStub maintenance;
  private final ScriptKeepAliveStream keepAlives;
  private final WatchLog watches = new WatchLog();

  ServerDriver(Implementation implementation, String endpoint) {
    this.implementation = implementation;
    channel =
        NettyChannelBuilder.forTarget(endpoint)
            .usePlaintext()
            .directExecutor()
            .maxInboundMessageSize(MAX_RESPONSE_BYTES)
            .build();
    kv = KVGrpc.newStub(channel);
    leases = LeaseGrpc.newStub(channel);
    maintenance = MaintenanceGrpc.newStub(channel);
    identity = identify();
    keepAlives = new ScriptKeepAliveStream(leases);
    openBaselineWatch();
  }

  private ServerIdentity identify() {
    ResponseHeader header =
        KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(30, TimeUnit.SECONDS)
            .range(RangeRequest.newBuilder().setKey(Keys.MARKER).build())
            .getHeader();
    if (header.getClusterId() == 0 || header.getMemberId() == 0) {
      throw new IllegalStateException(implementation + " has no ids: " + header);
    }
    return new ServerIdentity(header.getClusterId(), header.getMemberId());
  }

  private void openBaselineWatch() {
    WatchStream stream = openStream(WatchLog.BASELINE_SLOT);
    WatchCreateRequest everything =
        WatchCreateRequest.newBuilder()
            .setKey(Keys.ZERO)
            .setRangeEnd(Keys.ZERO)
            .setPrevKv(true)
            .build();
    RpcResult rpcResult =
        stream
            .create(new Command.WatchCreate(WatchLog.BASELINE_SLOT, everything, -1))
            .orTimeout(30, TimeUnit.SECONDS)
            .join();
    if (!(rpcResult instanceof RpcResult.Success)) {
      throw new IllegalStateException(implementation + " refuses the ledger: " + rpcResult.line());
    }
  }

  private WatchStream openStream(int slot) {
    watches.stream(slot).ifPresent(WatchStream::abandon);
    WatchStream stream = new WatchStream(WatchGrpc.newStub(channel), watches, identity, aliases);
    watches.open(slot, stream);
    return stream;
  }

  Implementation implementation() {
    return implementation;
  }

  ManagedChannel channel() {
    return channel;
  }

  WatchLog watches() {
    return watches;
  }

  /// Sends a command and masks the IDs in the result.
  CompletableFuture<RpcResult> send(Command command) {
    return switch (command) {
      case Command.Range(var request) -> call(kv::range, request);
      case Command.RangeStream(var request) -> rangeStream(request);
      case Command.Put(var request) -> call(kv::put, request);
      case Command.DeleteRange(var request) -> call(kv::deleteRange, request);
      case Command.Txn(var request) -> call(kv::txn, request);
      case Command.Compact(var request) -> call(kv::compact, request);
      case Command.LeaseGrant(var request) ->
          request.getID() == 0
              ? callRaw(leases::leaseGrant, request).thenApply(this::registerLease)
              : call(leases::leaseGrant, request);
      case Command.LeaseRevoke(var request) -> call(leases::leaseRevoke, request);
      case Command.LeaseTimeToLive(var request) -> call(leases::leaseTimeToLive, request);
      case Command.LeaseLeases(var request) -> call(leases::leaseLeases, request);
      case Command.LeaseKeepAlive(var request) ->
          keepAlives.send(aliases.toServer(request)).thenApply(this::masked);
      case Command.Alarm(var request) -> call(maintenance::alarm, request);
      case Command.WatchCreate create -> stream(create.stream()).create(create);
      case Command.WatchCancel(var slot, var watchId) -> stream(slot).cancel(watchId);
      case Command.WatchHalfClose(var slot) -> {
        stream(slot).halfClose();
        yield CompletableFuture.completedFuture(new RpcResult.NoResponse());
      }
      case Command.WatchReopen(var slot) -> {
        var _ = openStream(slot);
        yield CompletableFuture.completedFuture(new RpcResult.NoResponse());
      }
    };
  }

  private WatchStream stream(int slot) {
    return watches.stream(slot).orElseThrow();
  }

  private <ReqT extends Message, RespT extends Message> CompletableFuture<RpcResult> call(
      BiConsumer<ReqT, StreamObserver<RespT>> method, ReqT request) {
    return callRaw(method, aliases.toServer(request)).thenApply(this::masked);
  }

  private static <ReqT extends Message, RespT extends Message> CompletableFuture<RpcResult> callRaw(
      BiConsumer<ReqT, StreamObserver<RespT>> method, ReqT request) {
    UnaryObserver<RespT> response = new UnaryObserver<>();
    method.accept(request, response);
    return response.result();
  }

  /// etcd 3.4 has no RangeStream, so Range is used and must give the same result
  /// (spec/api-3.4-differences.md §2).
  private CompletableFuture<RpcResult> rangeStream(RangeRequest request) {
    return switch (implementation) {
      case ETCD_3_4 -> call(kv::range, request);
      case ETCD, KVORUM -> {
        ChunkMerger chunks = new ChunkMerger();
        kv.rangeStream(request, chunks);
        yield chunks.result().thenApply(this::masked);
      }
    };
  }

  private RpcResult registerLease(RpcResult rpcResult) {
    if (rpcResult instanceof RpcResult.Success(LeaseGrantResponse granted)) {
      aliases.register(granted.getID());
    }
    return masked(rpcResult);
  }

  private RpcResult masked(RpcResult rpcResult) {
    return switch (rpcResult) {
      case RpcResult.Success(var message) ->
          new RpcResult.Success(identity.masked(aliases.toScript(message)));
      case RpcResult.Failed failed -> failed;
      case RpcResult.NoResponse noResponse -> noResponse;
    };
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
