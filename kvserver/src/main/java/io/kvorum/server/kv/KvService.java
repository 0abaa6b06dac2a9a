package io.kvorum.server.kv;

import com.google.protobuf.MessageLite;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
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
import io.kvorum.replica.kv.LateFilling;
import io.kvorum.replica.kv.RequestChecks;
import io.kvorum.replica.kv.RequestChecks.Flaw;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.Writes;
import java.util.Optional;
import java.util.function.BiFunction;

/// Serves etcd's KV API (spec/api.md §3.1, §3.2). Each method validates its request, then proposes
/// writes through [Writes] or delegates reads to [KvReads].
///
/// Does not extend the generated base class, which cannot send a [LargeAnswer].
public final class KvService implements BindableService {
  private static final MethodDescriptor<RangeRequest, Answer<RangeResponse>> RANGE =
      sentWhileMade(withLargeAnswers(KVGrpc.getRangeMethod()));
  private static final MethodDescriptor<PutRequest, Answer<PutResponse>> PUT =
      withLargeAnswers(KVGrpc.getPutMethod());
  private static final MethodDescriptor<DeleteRangeRequest, Answer<DeleteRangeResponse>>
      DELETE_RANGE = withLargeAnswers(KVGrpc.getDeleteRangeMethod());
  private static final MethodDescriptor<TxnRequest, Answer<TxnResponse>> TXN =
      sentWhileMade(withLargeAnswers(KVGrpc.getTxnMethod()));

  private final RequestChecks checks;
  private final Writes writes;
  private final KvReads reads;
  private final Compactions compactions;

  /// @param maxTxnOperations see [RequestChecks]
  public KvService(int maxTxnOperations, Writes writes, KvReads reads, Compactions compactions) {
    this.checks = new RequestChecks(maxTxnOperations);
    this.writes = writes;
    this.reads = reads;
    this.compactions = compactions;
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

  private static <Q, A> MethodDescriptor<Q, Answer<A>> withLargeAnswers(
      MethodDescriptor<Q, A> method) {
    return method.toBuilder(
            method.getRequestMarshaller(), new Answer.Marshaller<>(method.getResponseMarshaller()))
        .build();
  }

  /// Registers a unary method as server-streaming. gRPC buffers a unary response until the call
  /// closes, which prevents sending it incrementally. The two method types are identical on the
  /// wire.
  private static <Q, A> MethodDescriptor<Q, A> sentWhileMade(MethodDescriptor<Q, A> method) {
    return method.toBuilder().setType(MethodDescriptor.MethodType.SERVER_STREAMING).build();
  }

  private void range(RangeRequest request, StreamObserver<Answer<RangeResponse>> observer) {
    Reply<Answer<RangeResponse>> reply = Reply.to(observer);
    if (passes(checks.check(request), reply)) {
      reads.range(request, reply);
    }
  }

  private void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> observer) {
    Optional<Flaw> flaw = checks.checkStream(request);
    if (flaw.isPresent()) {
      observer.onError(GrpcErrors.statusOf(flaw.get()).asRuntimeException());
      return;
    }
    reads.rangeStream(request, (ServerCallStreamObserver<RangeStreamResponse>) observer);
  }

  private void put(PutRequest request, StreamObserver<Answer<PutResponse>> observer) {
    Reply<Answer<PutResponse>> reply = Reply.to(observer);
    long cost = StorageQuota.costOf(request);
    if (writes.haveRoomFor(cost, reply) && passes(checks.check(request), reply)) {
      writes.proposeThen(
          LogCommand.newBuilder().setPut(request),
          cost,
          reply,
          (applied, header) -> {
            PutResponse response =
                ((PutResponse) applied.response()).toBuilder().setHeader(header).build();
            answer(applied, response, reply, LateFilling::into);
          });
    }
  }

  private void deleteRange(
      DeleteRangeRequest request, StreamObserver<Answer<DeleteRangeResponse>> observer) {
    Reply<Answer<DeleteRangeResponse>> reply = Reply.to(observer);
    if (passes(checks.check(request), reply)) {
      writes.proposeThen(
          LogCommand.newBuilder().setDeleteRange(request),
          0,
          reply,
          (applied, header) -> {
            DeleteRangeResponse response =
                ((DeleteRangeResponse) applied.response()).toBuilder().setHeader(header).build();
            answer(applied, response, reply, LateFilling::into);
          });
    }
  }

  private void txn(TxnRequest request, StreamObserver<Answer<TxnResponse>> observer) {
    Reply<Answer<TxnResponse>> reply = Reply.to(observer);
    long cost = StorageQuota.costOf(request);
    if (!writes.haveRoomFor(cost, reply) || !passes(checks.check(request), reply)) {
      return;
    }
    if (TxnReads.isReadOnly(request)) {
      reads.txn(request, reply);
      return;
    }
    writes.proposeThen(
        LogCommand.newBuilder().setTxn(request),
        cost,
        reply,
        (applied, header) -> {
          TxnResponse response =
              ((TxnResponse) applied.response()).toBuilder().setHeader(header).build();
          answer(applied, response, reply, LateFilling::into);
        });
  }

  /// Responds to a write, first running any deferred reads that the response needs.
  private <M extends MessageLite> void answer(
      ApplyResult.Applied applied,
      M response,
      Reply<Answer<M>> reply,
      BiFunction<LateFilling, M, M> fill) {
    if (applied.late().isEmpty()) {
      reply.send(new Answer.Whole<>(response));
    } else {
      reads.answerLate(applied.late(), reply, filling -> fill.apply(filling, response));
    }
  }

  private void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    compactions.compact(request, Reply.to(observer));
  }

  private static boolean passes(Optional<Flaw> flaw, Reply<?> reply) {
    flaw.ifPresent(found -> reply.fail(GrpcErrors.statusOf(found)));
    return flaw.isEmpty();
  }
}
