package io.kvorum.server.service.kv;

import com.google.protobuf.MessageLite;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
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
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.kv.DeferredReadMerger;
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
///
/// Does not extend the generated base class, which cannot send a [LargeResponse].
public final class KvService implements BindableService {
  private static final MethodDescriptor<RangeRequest, ResponsePayload<RangeResponse>> RANGE =
      asServerStreaming(withLargeResponses(KVGrpc.getRangeMethod()));
  private static final MethodDescriptor<PutRequest, ResponsePayload<PutResponse>> PUT =
      withLargeResponses(KVGrpc.getPutMethod());
  private static final MethodDescriptor<DeleteRangeRequest, ResponsePayload<DeleteRangeResponse>>
      DELETE_RANGE = withLargeResponses(KVGrpc.getDeleteRangeMethod());
  private static final MethodDescriptor<TxnRequest, ResponsePayload<TxnResponse>> TXN =
      asServerStreaming(withLargeResponses(KVGrpc.getTxnMethod()));

  final ReadBufferPool buffers = new ReadBufferPool();
  private final RequestValidator validator;
  private final WriteExecutor writeExecutor;
  private final KvReadHandler reads;
  private final CompactionHandler compactionHandler;
  private final StoredLeases storedLeases;

  /// @param maxTxnOperations see [RequestValidator]
  /// @param rangeCounter receives the number of ranges that each read looks up; may be called from
  ///   any thread
  public KvService(
      ServiceContext context, RequestSizes sizes, int maxTxnOperations, IntConsumer rangeCounter) {
    MvccStore store = context.store();
    ReadExecutor readExecutor = new ReadExecutor(context, buffers);
    RangeStreamFactory streams =
        new RangeStreamFactory(
            context.access(),
            context.pools().bulkReads(),
            context.headers(),
            context.loops(),
            context.readBudget(),
            sizes.requestBytes());
    this.validator = new RequestValidator(maxTxnOperations);
    this.writeExecutor = context.writes();
    this.reads =
        new KvReadHandler(context.reads(), context.headers(), readExecutor, streams, rangeCounter);
    this.compactionHandler =
        new CompactionHandler(
            context.writes(),
            context.headers(),
            context.loops(),
            () -> store.compactPhysically(store.compactedRevision()));
    this.storedLeases = new StoredLeases(context.access(), readExecutor, context.headers());
  }

  /// Returns the listings of the lease service. They are ordinary reads, so they share this
  /// service's pools and memory budget.
  public StoredLeases storedLeases() {
    return storedLeases;
  }

  @Override
  public ServerServiceDefinition bindService() {
    ServiceDescriptor generated = KVGrpc.getServiceDescriptor();
    ServiceDescriptor descriptor =
        ServiceDescriptor.newBuilder(generated.getName())
            .setSchemaDescriptor(generated.getSchemaDescriptor())
            .addMethod(RANGE)
            .addMethod(KVGrpc.getRangeStreamMethod())
            .addMethod(PUT)
            .addMethod(DELETE_RANGE)
            .addMethod(TXN)
            .addMethod(KVGrpc.getCompactMethod())
            .build();
    return ServerServiceDefinition.builder(descriptor)
        .addMethod(RANGE, ServerCalls.asyncUnaryCall(this::range))
        .addMethod(
            KVGrpc.getRangeStreamMethod(), ServerCalls.asyncServerStreamingCall(this::rangeStream))
        .addMethod(PUT, ServerCalls.asyncUnaryCall(this::put))
        .addMethod(DELETE_RANGE, ServerCalls.asyncUnaryCall(this::deleteRange))
        .addMethod(TXN, ServerCalls.asyncUnaryCall(this::txn))
        .addMethod(KVGrpc.getCompactMethod(), ServerCalls.asyncUnaryCall(this::compact))
        .build();
  }

  private static <ReqT, RespT> MethodDescriptor<ReqT, ResponsePayload<RespT>> withLargeResponses(
      MethodDescriptor<ReqT, RespT> method) {
    return method.toBuilder(
            method.getRequestMarshaller(),
            new ResponsePayload.Marshaller<>(method.getResponseMarshaller()))
        .build();
  }

  /// Registers a unary method as server-streaming. gRPC buffers a unary response until the call
  /// closes, which prevents sending it incrementally. The two method types are identical on the
  /// wire.
  private static <ReqT, RespT> MethodDescriptor<ReqT, RespT> asServerStreaming(
      MethodDescriptor<ReqT, RespT> method) {
    return method.toBuilder().setType(MethodDescriptor.MethodType.SERVER_STREAMING).build();
  }

  private void range(
      RangeRequest request, StreamObserver<ResponsePayload<RangeResponse>> observer) {
    Reply<ResponsePayload<RangeResponse>> reply = Reply.to(observer);
    if (checkValid(validator.check(request), reply)) {
      reads.range(request, reply);
    }
  }

  private void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> observer) {
    Optional<ValidationError> error = validator.checkStream(request);
    if (error.isPresent()) {
      observer.onError(GrpcErrors.toStatus(error.get()).asRuntimeException());
      return;
    }
    reads.rangeStream(request, (ServerCallStreamObserver<RangeStreamResponse>) observer);
  }

  private void put(PutRequest request, StreamObserver<ResponsePayload<PutResponse>> observer) {
    Reply<ResponsePayload<PutResponse>> reply = Reply.to(observer);
    if (checkValid(validator.check(request), reply)) {
      writeExecutor.proposeAndHandle(
          LogCommand.newBuilder().setPut(request),
          reply,
          (applied, header) -> {
            PutResponse response =
                ((PutResponse) applied.response()).toBuilder().setHeader(header).build();
            respond(applied, response, reply, DeferredReadMerger::mergeInto);
          });
    }
  }

  private void deleteRange(
      DeleteRangeRequest request, StreamObserver<ResponsePayload<DeleteRangeResponse>> observer) {
    Reply<ResponsePayload<DeleteRangeResponse>> reply = Reply.to(observer);
    if (checkValid(validator.check(request), reply)) {
      writeExecutor.proposeAndHandle(
          LogCommand.newBuilder().setDeleteRange(request),
          reply,
          (applied, header) -> {
            DeleteRangeResponse response =
                ((DeleteRangeResponse) applied.response()).toBuilder().setHeader(header).build();
            respond(applied, response, reply, DeferredReadMerger::mergeInto);
          });
    }
  }

  private void txn(TxnRequest request, StreamObserver<ResponsePayload<TxnResponse>> observer) {
    Reply<ResponsePayload<TxnResponse>> reply = Reply.to(observer);
    if (!checkValid(validator.check(request), reply)) {
      return;
    }
    if (ReadOnlyTxnHandler.isReadOnly(request)) {
      reads.txn(request, reply);
      return;
    }
    writeExecutor.proposeAndHandle(
        LogCommand.newBuilder().setTxn(request),
        reply,
        (applied, header) -> {
          TxnResponse response =
              ((TxnResponse) applied.response()).toBuilder().setHeader(header).build();
          respond(applied, response, reply, DeferredReadMerger::mergeInto);
        });
  }

  /// Responds to a write, first running any deferred reads that the response needs.
  private <M extends MessageLite> void respond(
      ApplyResult.Applied applied,
      M response,
      Reply<ResponsePayload<M>> reply,
      BiFunction<DeferredReadMerger, M, M> merge) {
    if (applied.deferredReads().isEmpty()) {
      reply.send(new ResponsePayload.Materialized<>(response));
    } else {
      reads.respondDeferred(
          applied.deferredReads(), reply, merger -> merge.apply(merger, response));
    }
  }

  private void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    compactionHandler.compact(request, Reply.to(observer));
  }

  private static boolean checkValid(Optional<ValidationError> error, Reply<?> reply) {
    error.ifPresent(violation -> reply.fail(GrpcErrors.toStatus(violation)));
    return error.isEmpty();
  }
}
