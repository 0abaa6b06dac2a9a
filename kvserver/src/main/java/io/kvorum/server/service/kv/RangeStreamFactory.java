package io.kvorum.server.service.kv;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.admission.MemoryBudget;
import io.kvorum.server.transport.net.EventLoops;
import java.util.concurrent.Executor;

/// Creates range streams and holds their shared dependencies.
///
/// @param executor the executor that reads chunks
/// @param budget charged for each chunk until the client has read it
/// @param maxRequestBytes twice the target chunk size, as in etcd
record RangeStreamFactory(
    AccessControl access,
    Executor executor,
    ResponseHeaders headers,
    EventLoops loops,
    MemoryBudget budget,
    int maxRequestBytes) {
  /// Creates the stream for a new call. The caller must start it once the read can proceed.
  RangeStream open(RangeRequest request, ServerCallStreamObserver<RangeStreamResponse> call) {
    Executor loop = Context.currentContextExecutor(loops.current());
    return new RangeStream(request, call, loop, this);
  }
}
