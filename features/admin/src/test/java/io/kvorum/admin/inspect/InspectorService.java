package io.kvorum.admin.inspect;

import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LeasesResponse;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchResponse;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.server.pipeline.ServiceContext;
import java.time.InstantSource;

/// Serves the streaming calls on keys without the rest of a member.
final class InspectorService extends AdminGrpc.AdminImplBase {
  static final int MAX_REQUEST_BYTES = 1 << 20;

  private final StoreInspector inspector;

  InspectorService(ServiceContext context) {
    this.inspector = inspector(context);
  }

  static StoreInspector inspector(ServiceContext context) {
    return new StoreInspector(
        context, InstantSource.system(), () -> false, new RequestSizes(MAX_REQUEST_BYTES), 128);
  }

  @Override
  public void list(ListRequest request, StreamObserver<ListResponse> observer) {
    inspector.list(request, observer);
  }

  @Override
  public void leases(LeasesRequest request, StreamObserver<LeasesResponse> observer) {
    inspector.leases(request, observer);
  }

  @Override
  public void locks(LocksRequest request, StreamObserver<LocksResponse> observer) {
    inspector.locks(request, observer);
  }

  @Override
  public void search(SearchRequest request, StreamObserver<SearchResponse> observer) {
    inspector.search(request, observer);
  }

  @Override
  public void history(HistoryRequest request, StreamObserver<HistoryResponse> observer) {
    inspector.history(request, observer);
  }

  @Override
  public void diff(DiffRequest request, StreamObserver<DiffResponse> observer) {
    inspector.diff(request, observer);
  }

  @Override
  public void rollback(RollbackRequest request, StreamObserver<RollbackResponse> observer) {
    inspector.rollback(request, observer);
  }
}
