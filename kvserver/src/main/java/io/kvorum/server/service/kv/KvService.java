package io.kvorum.server.service.kv;

import com.google.protobuf.MessageLite;
import io.grpc.stub.StreamObserver;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.kv.RequestValidator;
import io.kvorum.replica.kv.RequestValidator.ValidationError;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.WriteExecutor;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.IntConsumer;

/// Serves etcd's KV API (spec/api.md §3.1, §3.2). Each method validates its request, then proposes
/// writes through [WriteExecutor] or delegates reads to [KvReadHandler].
public final class KvService extends KVGrpc.KVImplBase {
  private final RequestValidator validator;
  private final WriteExecutor writeExecutor;
  private final KvReadHandler reads;
  private final CompactionHandler compactionHandler;

  /// @param maxTxnOperations see [RequestValidator]
  /// @param rangeCounter receives the number of ranges that each read looks up; may be called from
  ///   any thread
  public KvService(
      ServiceContext context, RequestSizes sizes, int maxTxnOperations, IntConsumer rangeCounter) {
    MvccStore store = context.store();
    this.validator = new RequestValidator(maxTxnOperations);
    this.writeExecutor = context.writes();
    this.reads = new KvReadHandler(context, sizes.requestBytes(), rangeCounter);
    this.compactionHandler =
        new CompactionHandler(
            context.writes(),
            context.headers(),
            context.loops(),
            () -> store.compactPhysically(store.compactedRevision()));
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
    Reply<RangeResponse> reply = Reply.to(observer);
    if (checkValid(validator.check(request), reply)) {
      reads.range(request, reply);
    }
  }

  @Override
  public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> observer) {
    Reply<RangeStreamResponse> reply = Reply.to(observer);
    if (checkValid(validator.checkStream(request), reply)) {
      reads.rangeStream(request, reply);
    }
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    Reply<PutResponse> reply = Reply.to(observer);
    if (checkValid(validator.check(request), reply)) {
      write(
          LogCommand.newBuilder().setPut(request),
          reply,
          (response, header) -> ((PutResponse) response).toBuilder().setHeader(header).build());
    }
  }

  @Override
  public void deleteRange(
      DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
    Reply<DeleteRangeResponse> reply = Reply.to(observer);
    if (checkValid(validator.check(request), reply)) {
      write(
          LogCommand.newBuilder().setDeleteRange(request),
          reply,
          (response, header) ->
              ((DeleteRangeResponse) response).toBuilder().setHeader(header).build());
    }
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
    Reply<TxnResponse> reply = Reply.to(observer);
    if (!checkValid(validator.check(request), reply)) {
      return;
    }
    if (ReadOnlyTxn.isReadOnly(request)) {
      reads.txn(request, reply);
    } else {
      write(
          LogCommand.newBuilder().setTxn(request),
          reply,
          (response, header) -> ((TxnResponse) response).toBuilder().setHeader(header).build());
    }
  }

  private <M extends MessageLite> void write(
      LogCommand.Builder command,
      Reply<M> reply,
      BiFunction<MessageLite, ResponseHeader, M> withHeader) {
    writeExecutor.proposeAndHandle(
        command,
        reply,
        (applied, header) ->
            reads.respond(
                withHeader.apply(applied.response(), header), applied.deferredReads(), reply));
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    compactionHandler.compact(request, Reply.to(observer));
  }

  private static boolean checkValid(Optional<ValidationError> error, Reply<?> reply) {
    error.ifPresent(violation -> reply.fail(GrpcErrors.toStatus(violation)));
    return error.isEmpty();
  }
}
