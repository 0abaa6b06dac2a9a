package io.kvorum.admin.client;

import io.grpc.MethodDescriptor;
import io.kvorum.client.core.CallExecutor;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Forwards calls of any gRPC method to a cluster, with the credentials and failover of an
/// [RpcClient]. The proxy of `kvorum console` uses it to relay the browser's calls.
///
/// The method's name determines how a call is retried. A method that is not known to be a read is
/// treated as a write, which is never retried if it might have taken effect. The client must
/// [balance its load][RpcClient.Builder#balanceLoad], so that it knows which members are available.
public final class ForwardingClient {
  private final CallExecutor calls;
  private final AdminClient admin;

  public ForwardingClient(RpcClient client) {
    this.calls = client.calls();
    this.admin = new AdminClient(client);
  }

  /// Makes a unary call. Reads that a member can serve without a leader also work while the cluster
  /// has no quorum.
  public <ReqT, R> CompletableFuture<R> call(MethodDescriptor<ReqT, R> method, ReqT request) {
    return switch (method.getFullMethodName()) {
      case "kvorum.v1.Admin/Doctor" ->
          // A token is cheaper to check than a password, but obtaining one requires a quorum.
          calls.isMemberAvailable() ? calls.readLocally(method, request) : doctor();
      case "kvorum.v1.Admin/Top",
          "kvorum.v1.Admin/Clients",
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.Maintenance/Status" ->
          calls.readLocally(method, request);
      case "etcdserverpb.KV/Range" ->
          request instanceof RangeRequest range && range.getSerializable()
              ? calls.readLocally(method, request)
              : calls.read(method, request);
      case "kvorum.v1.Admin/Revisions",
          "kvorum.v1.Admin/Show",
          "kvorum.v1.Admin/Locks",
          "kvorum.v1.Admin/HistoryUsage",
          "etcdserverpb.Lease/LeaseTimeToLive",
          "etcdserverpb.Lease/LeaseLeases",
          "etcdserverpb.Auth/AuthStatus",
          "etcdserverpb.Auth/UserGet",
          "etcdserverpb.Auth/UserList",
          "etcdserverpb.Auth/RoleGet",
          "etcdserverpb.Auth/RoleList" ->
          calls.read(method, request);
      default -> calls.writeThenRead(method, request);
    };
  }

  @SuppressWarnings("unchecked") // the caller has checked the method
  private <R> CompletableFuture<R> doctor() {
    return (CompletableFuture<R>) admin.doctor();
  }

  /// Completes when a member is known to work, or fails if none is found within the call timeout.
  public CompletableFuture<?> awaitMember() {
    return calls.isMemberAvailable()
        ? CompletableFuture.completedFuture(null)
        : calls.read(AdminGrpc.getRevisionsMethod(), RevisionsRequest.getDefaultInstance());
  }

  /// Makes a server-streaming call. It has no timeout and does not fail over, so [#awaitMember]
  /// first. Blocking in `consumer` applies backpressure, and canceling the future stops the call.
  public <ReqT, R> CompletableFuture<R> stream(
      MethodDescriptor<ReqT, R> method, ReqT request, Consumer<R> consumer) {
    return calls.withTimeout(CallExecutor.NO_TIMEOUT).writeStream(method, request, consumer);
  }
}
