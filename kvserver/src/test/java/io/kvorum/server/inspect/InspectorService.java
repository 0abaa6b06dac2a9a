package io.kvorum.server.inspect;

import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.SearchResponse;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.server.rpc.ServiceContext;
import java.time.InstantSource;

/// Serves listings and searches without the rest of a member.
final class InspectorService extends AdminGrpc.AdminImplBase {
  private final StoreInspector inspector;

  InspectorService(ServiceContext context) {
    this.inspector = inspector(context);
  }

  static StoreInspector inspector(ServiceContext context) {
    return new StoreInspector(context, InstantSource.system(), new RequestSizes(1 << 20), 128);
  }

  @Override
  public void list(ListRequest request, StreamObserver<ListResponse> observer) {
    inspector.list(request, observer);
  }

  @Override
  public void search(SearchRequest request, StreamObserver<SearchResponse> observer) {
    inspector.search(request, observer);
  }
}
