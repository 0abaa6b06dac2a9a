package io.kvorum.admin.client;

import io.kvorum.client.core.CallExecutor;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.ClientsRequest;
import io.kvorum.proto.admin.ClientsResponse;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.DisconnectRequest;
import io.kvorum.proto.admin.DisconnectResponse;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.HistoryUsageResponse;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LeasesResponse;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchResponse;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ShowResponse;
import io.kvorum.proto.admin.TopRequest;
import io.kvorum.proto.admin.TopResponse;
import io.kvorum.proto.etcd.AuthenticateRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Kvorum's admin API (spec/admin.md). Against etcd, every call fails with UNIMPLEMENTED.
///
/// A streaming call passes each response to a consumer, and returns the last one. Blocking in the
/// consumer applies backpressure to the member, and canceling the future stops the call. Streams
/// have no timeout and do not fail over, so find a working member with a unary call first.
public final class AdminClient {
  private final CallExecutor calls;
  private final CallExecutor streams;
  private final Optional<AuthenticateRequest> password;

  public AdminClient(RpcClient client) {
    this.calls = client.calls();
    this.streams = calls.withTimeout(CallExecutor.NO_TIMEOUT);
    this.password = client.password();
  }

  public CompletableFuture<RevisionsResponse> revisions(RevisionsRequest request) {
    return calls.read(AdminGrpc.getRevisionsMethod(), request);
  }

  public CompletableFuture<ShowResponse> show(ShowRequest request) {
    return calls.read(AdminGrpc.getShowMethod(), request);
  }

  public CompletableFuture<ListResponse> list(
      ListRequest request, Consumer<ListResponse> consumer) {
    return streams.readStream(AdminGrpc.getListMethod(), request, consumer);
  }

  public CompletableFuture<SearchResponse> search(
      SearchRequest request, Consumer<SearchResponse> consumer) {
    return streams.readStream(AdminGrpc.getSearchMethod(), request, consumer);
  }

  public CompletableFuture<LeasesResponse> leases(
      LeasesRequest request, Consumer<LeasesResponse> consumer) {
    return streams.readStream(AdminGrpc.getLeasesMethod(), request, consumer);
  }

  public CompletableFuture<LocksResponse> locks(LocksRequest request) {
    return calls.read(AdminGrpc.getLocksMethod(), request);
  }

  public CompletableFuture<HistoryResponse> history(
      HistoryRequest request, Consumer<HistoryResponse> consumer) {
    return streams.readStream(AdminGrpc.getHistoryMethod(), request, consumer);
  }

  public CompletableFuture<DiffResponse> diff(
      DiffRequest request, Consumer<DiffResponse> consumer) {
    return streams.readStream(AdminGrpc.getDiffMethod(), request, consumer);
  }

  /// Restores the selected keys to their values at an earlier revision. A failed call is not
  /// retried, and may have made more writes than it has reported.
  public CompletableFuture<RollbackResponse> rollback(
      RollbackRequest request, Consumer<RollbackResponse> consumer) {
    return request.getDryRun()
        ? streams.readStream(AdminGrpc.getRollbackMethod(), request, consumer)
        : streams.writeStream(AdminGrpc.getRollbackMethod(), request, consumer);
  }

  public CompletableFuture<HistoryUsageResponse> historyUsage(HistoryUsageRequest request) {
    return calls.read(AdminGrpc.getHistoryUsageMethod(), request);
  }

  public CompletableFuture<PurgeResponse> purge(PurgeRequest request) {
    return calls.write(AdminGrpc.getPurgeMethod(), request);
  }

  public CompletableFuture<TopResponse> top(TopRequest request) {
    return calls.readLocally(AdminGrpc.getTopMethod(), request);
  }

  public CompletableFuture<ClientsResponse> clients(ClientsRequest request) {
    return calls.readLocally(AdminGrpc.getClientsMethod(), request);
  }

  public CompletableFuture<DisconnectResponse> disconnect(long connectionId) {
    return calls.write(
        AdminGrpc.getDisconnectMethod(),
        DisconnectRequest.newBuilder().setId(connectionId).build());
  }

  /// Checks the health of the cluster, even if it has no quorum. Obtaining a token requires a
  /// quorum, so if the client has a password, the request carries the password instead of a token.
  public CompletableFuture<DoctorResponse> doctor() {
    DoctorRequest.Builder request = DoctorRequest.newBuilder();
    password.ifPresent(user -> request.setName(user.getName()).setPassword(user.getPassword()));
    return (password.isPresent() ? calls.withoutToken() : calls)
        .readLocally(AdminGrpc.getDoctorMethod(), request.build());
  }
}
