package io.kvorum.server.service.kv;

import com.google.protobuf.MessageLite;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult.DeferredRead;
import io.kvorum.replica.kv.DeferredReadMerger;
import io.kvorum.server.pipeline.ReadIndexBarrier;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntConsumer;

/// Serves reads for [KvService]. Serializable reads run immediately against local state;
/// linearizable reads first wait on [ReadIndexBarrier].
final class KvReadHandler {
  private final ReadIndexBarrier readBarrier;
  private final RangeHandler rangeHandler;
  private final ReadOnlyTxnHandler txnHandler;
  private final DeferredReadHandler deferredReadHandler;
  private final RangeStreamFactory streamFactory;
  private final IntConsumer rangeCounter;

  /// @param rangeCounter receives the number of ranges that each read looks up; may be called from
  ///   any thread
  KvReadHandler(
      ReadIndexBarrier readBarrier,
      ResponseHeaders headers,
      ReadExecutor readExecutor,
      RangeStreamFactory streamFactory,
      IntConsumer rangeCounter) {
    this.readBarrier = readBarrier;
    this.rangeHandler = new RangeHandler(readExecutor, headers);
    this.txnHandler = new ReadOnlyTxnHandler(readExecutor, headers, rangeCounter);
    this.deferredReadHandler = new DeferredReadHandler(readExecutor);
    this.streamFactory = streamFactory;
    this.rangeCounter = rangeCounter;
  }

  void range(RangeRequest request, Reply<ResponsePayload<RangeResponse>> reply) {
    if (request.getSerializable()) {
      executeRange(request, reply);
    } else {
      readBarrier.runLinearizable(reply, () -> executeRange(request, reply));
    }
  }

  private void executeRange(RangeRequest request, Reply<ResponsePayload<RangeResponse>> reply) {
    rangeCounter.accept(1);
    rangeHandler.handle(request, reply);
  }

  void txn(TxnRequest request, Reply<ResponsePayload<TxnResponse>> reply) {
    if (ReadOnlyTxnHandler.isSerializable(request)) {
      txnHandler.handle(request, reply);
    } else {
      readBarrier.runLinearizable(reply, () -> txnHandler.handle(request, reply));
    }
  }

  /// Responds to an applied command whose key-values were deferred. Reads them first, then merges
  /// them into the response with `merge`.
  <M extends MessageLite> void respondDeferred(
      List<DeferredRead> deferredReads,
      Reply<ResponsePayload<M>> reply,
      Function<DeferredReadMerger, M> merge) {
    deferredReadHandler.respond(deferredReads, reply, merge);
  }

  void rangeStream(RangeRequest request, ServerCallStreamObserver<RangeStreamResponse> call) {
    RangeStream stream = streamFactory.open(request, call);
    if (request.getSerializable()) {
      start(stream);
    } else {
      readBarrier.runLinearizable(() -> start(stream), stream::fail);
    }
  }

  private void start(RangeStream stream) {
    rangeCounter.accept(1);
    stream.start();
  }
}
