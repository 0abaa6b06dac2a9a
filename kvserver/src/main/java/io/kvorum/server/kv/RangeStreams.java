package io.kvorum.server.kv;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.server.admission.ReadBudget;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.ResponseHeaders;
import java.util.concurrent.Executor;

/// Opens range streams, and holds what they share.
///
/// @param threads reads the chunks
/// @param budget pays for each chunk until the client has read it
/// @param maxRequestBytes chunks approach half of this size, as in etcd
public record RangeStreams(
    AccessControl access,
    Executor threads,
    ResponseHeaders headers,
    EventLoops loops,
    ReadBudget budget,
    int maxRequestBytes) {
  /// Creates the stream of a new call. The caller must start the stream when the read may run.
  RangeStream open(RangeRequest request, ServerCallStreamObserver<RangeStreamResponse> call) {
    Executor loop = Context.currentContextExecutor(loops.current());
    return new RangeStream(request, call, loop, this);
  }
}
