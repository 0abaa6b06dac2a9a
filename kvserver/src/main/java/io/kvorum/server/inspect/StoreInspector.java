package io.kvorum.server.inspect;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.server.rpc.ServiceContext;
import java.time.InstantSource;
import java.util.function.Supplier;

/// Validates the admin calls that work on keys, and starts a [Scan] for each. Its methods must be
/// called from the call's handler.
public final class StoreInspector {
  private final ServiceContext context;
  private final InstantSource clock;
  private final RequestSizes sizes;
  private final int maxTxnOperations;

  /// @param sizes limits the transactions of a rollback, as does `maxTxnOperations`
  public StoreInspector(
      ServiceContext context, InstantSource clock, RequestSizes sizes, int maxTxnOperations) {
    this.context = context;
    this.clock = clock;
    this.sizes = sizes;
    this.maxTxnOperations = maxTxnOperations;
  }

  public void history(HistoryRequest request, StreamObserver<HistoryResponse> observer) {
    start(() -> new HistoryScan(request), observer);
  }

  public void diff(DiffRequest request, StreamObserver<DiffResponse> observer) {
    start(() -> new DiffScan(request), observer);
  }

  public void rollback(RollbackRequest request, StreamObserver<RollbackResponse> observer) {
    RollbackQueue queue = new RollbackQueue(maxTxnOperations, sizes.requestBytes());
    start(() -> new RollbackScan(request, context, queue), observer);
  }

  private <T> void start(Supplier<Scan<T>> factory, StreamObserver<T> observer) {
    try {
      start(factory.get(), observer);
    } catch (StatusRuntimeException e) {
      observer.onError(e);
    }
  }

  <T> void start(Scan<T> scan, StreamObserver<T> observer) {
    new ScanStream<>(context, clock, scan, (ServerCallStreamObserver<T>) observer).start();
  }
}
