package io.kvorum.server.service.lock;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.client.core.coordination.CoordinationStore;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.mvcc.watch.WatchSink;
import io.kvorum.mvcc.watch.WatchStream;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.kv.WatchRequests;
import io.kvorum.replica.proposal.ProposalException;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.WriteExecutor;
import io.kvorum.server.pipeline.WriteExecutor.Outcome;
import io.kvorum.server.transport.net.EventLoops;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Creates a view of the store for each `Lock` or `Election` call. Its requests are in-process `KV`
/// and `Lease` calls made with the caller's credentials, so they are validated and authorized like
/// any other.
final class CallScopedStoreFactory {
  private static final long DEFAULT_LEASE_TTL_SECONDS = 60;
  private static final int WAITER_OVERHEAD_BYTES = 2 << 10;
  private static final int NAME_COPIES = 8;

  private static final Set<Status.Code> RETRYABLE_CODES =
      EnumSet.of(
          Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.RESOURCE_EXHAUSTED);

  private static final Set<Status.Code> PASS_THROUGH_CODES =
      EnumSet.of(Status.Code.CANCELLED, Status.Code.DEADLINE_EXCEEDED);

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new TreeMap<>();
  private final WriteExecutor writeExecutor;
  private final WatchHub watches;
  private final AccessControl access;
  private final EventLoops loops;

  /// @param services the `KV` and `Lease` services
  CallScopedStoreFactory(
      List<BindableService> services,
      WriteExecutor writeExecutor,
      WatchHub watches,
      AccessControl access,
      EventLoops loops) {
    this.writeExecutor = writeExecutor;
    this.watches = watches;
    this.access = access;
    this.loops = loops;
    for (BindableService service : services) {
      for (ServerMethodDefinition<?, ?> method : service.bindService().getMethods()) {
        methods.put(method.getMethodDescriptor().getFullMethodName(), method);
      }
    }
  }

  CallScopedStore forCurrentCall() {
    return new CallScopedStore();
  }

  /// Returns the status for a failed `Lock` or `Election` call. As in etcd, the code is `UNKNOWN`,
  /// and clients distinguish errors by message (spec/api.md §3.8).
  static Status toStatus(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    return PASS_THROUGH_CODES.contains(status.getCode())
        ? status
        : Status.UNKNOWN.withDescription(status.getDescription());
  }

  /// Like [#toStatus], but for a call that was already authenticated. The status is retryable if
  /// the credentials have since become invalid.
  static Status toStatusAfterAuthentication(Throwable failure) {
    Status status = toStatus(failure);
    return GrpcErrors.reauthenticationStatus(status).orElse(status);
  }

  /// The store view for one call. Confined to the call's event loop.
  final class CallScopedStore implements CoordinationStore {
    private final Executor loop = loops.current();
    private final Context context = access.longLivedContext();
    private final CallAccount account = CallAccount.current();

    /// Charges the call for the memory it holds while waiting for a lock or a leader: a watch
    /// stream, plus several copies of the name in keys, ranges and requests.
    void chargeWaiter(ByteString name) {
      account.charge(WAITER_OVERHEAD_BYTES + (long) NAME_COPIES * name.size());
    }

    private <ReqT, RespT> CompletableFuture<RespT> call(
        MethodDescriptor<ReqT, RespT> method, ReqT request) {
      ServerMethodDefinition<?, ?> service =
          Objects.requireNonNull(methods.get(method.getFullMethodName()));
      Context previous = context.attach();
      account.retain(); // the inner call continues if the outer one is canceled
      try {
        CompletableFuture<RespT> response =
            LoopbackCall.invoke(service, method, method.streamRequest(request), loop);
        // Not chained: if the caller canceled a dependent future, its action would never run.
        var unused = response.whenComplete((result, failure) -> account.release());
        return response;
      } finally {
        context.detach(previous);
      }
    }

    /// Executes a request and fails the client's call if it fails.
    <ReqT, RespT> void call(
        MethodDescriptor<ReqT, RespT> method,
        ReqT request,
        Reply<?> reply,
        Consumer<RespT> callback) {
      call(method, request, callback, failure -> reply.fail(toStatus(failure)));
    }

    /// Executes a request, and passes its outcome to one of the callbacks.
    <ReqT, RespT> void call(
        MethodDescriptor<ReqT, RespT> method,
        ReqT request,
        Consumer<RespT> onSuccess,
        Consumer<Throwable> onFailure) {
      var unused =
          call(method, request)
              .whenComplete((response, failure) ->
                  loop.execute(() -> {
                    if (failure == null) {
                      onSuccess.accept(response);
                    } else {
                      onFailure.accept(failure);
                    }
                  }));
    }

    /// If a transaction has timed out, runs `action` if this member applies it after all.
    void onLateResult(Throwable failure, Consumer<ApplyResult> action) {
      if (Status.fromThrowable(failure).getCause() instanceof ProposalException cause
          && cause.failure() instanceof ProposalFailure.TimedOut timeout
          && timeout.lateResult().isPresent()) {
        var unused = timeout.lateResult().get().thenAcceptAsync(action, loop);
      }
    }

    /// Passes the requested lease to `callback`. If none was requested, grants a lease that is
    /// never renewed.
    void withLease(long leaseId, Reply<?> reply, LongConsumer callback) {
      if (leaseId == 0) {
        call(
            LeaseGrpc.getLeaseGrantMethod(),
            LeaseGrantRequest.newBuilder().setTTL(DEFAULT_LEASE_TTL_SECONDS).build(),
            reply,
            grantResponse -> callback.accept(grantResponse.getID()));
      } else {
        callback.accept(leaseId);
      }
    }

    @Override
    public CompletableFuture<TxnResponse> txn(Txn txn) {
      return call(KVGrpc.getTxnMethod(), txn.request());
    }

    /// Executes a transaction on behalf of this member, bypassing the caller's permissions. The
    /// audit log still attributes it to the call.
    CompletableFuture<ApplyResult> internalTxn(Txn txn) {
      CompletableFuture<ApplyResult> result = new CompletableFuture<>();
      context.run(() ->
          writeExecutor.submitInternal(
              LogCommand.newBuilder().setTxn(txn.request()),
              outcome -> {
                switch (outcome) {
                  case Outcome.Completed(var applyResult) -> result.complete(applyResult);
                  case Outcome.Failed(var failure) ->
                      result.completeExceptionally(
                          GrpcErrors.toStatus(failure).asRuntimeException());
                }
              }));
      return result;
    }

    @Override
    public CompletableFuture<RangeResponse> get(Get get) {
      return call(KVGrpc.getRangeMethod(), get.request());
    }

    /// Exposes only the event's revision. To learn more, the caller must read the keys, which
    /// requires authorization.
    @Override
    public CompletableFuture<Long> awaitChange(List<WatchSpec> specs) {
      CompletableFuture<Long> firstEvent = new CompletableFuture<>();
      var owner =
          new WatchSink.Owner(account.client().tenantName(), account.client().connectionId());
      WatchStream stream = watches.open(new FirstEventSink(owner, firstEvent), loop);
      specs.forEach(spec -> stream.create(WatchRequests.create(spec.request())));
      var unused = firstEvent.whenComplete((result, failure) -> stream.close());
      return firstEvent;
    }

    @Override
    public boolean isRetryable(Throwable failure) {
      return RETRYABLE_CODES.contains(Status.fromThrowable(failure).getCode());
    }

    @Override
    public Executor serialExecutor() {
      return loop;
    }
  }

  /// Completes a future with the revision of the first event.
  ///
  /// @param owner the caller, whose turn on the event loop the wait uses
  private record FirstEventSink(Owner owner, CompletableFuture<Long> revision)
      implements WatchSink {
    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void send(WatchMessage message) {
      switch (message) {
        case WatchMessage.Events(var target, var eventRevision, var events) ->
            revision.complete(parseRevision(events.getFirst()));
        case WatchMessage.ChunkedEvents(var target, long eventRevision, var events) -> {
          events.close();
          revision.complete(eventRevision);
        }
        case WatchMessage.Compacted compacted -> revision.complete(0L);
        case WatchMessage.Created created -> {}
        case WatchMessage.Rejected rejected -> {}
        case WatchMessage.Denied denied -> {}
        case WatchMessage.Progress progress -> {}
        case WatchMessage.StreamProgress streamProgress -> {}
        case WatchMessage.Canceled canceled -> {}
      }
    }

    private static long parseRevision(EncodedEvent event) {
      try {
        return Event.parseFrom(event.body()).getKv().getModRevision();
      } catch (InvalidProtocolBufferException e) {
        throw new InvariantViolationException("cannot parse a stored event", e);
      }
    }
  }
}
