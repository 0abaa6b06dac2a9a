package io.kvorum.embedded.runtime.fault;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.election.ResignRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.UnlockRequest;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/// Replaces the response to a successful write with `UNAVAILABLE`, once for each time it is armed.
/// All members of a cluster share one instance. Thread-safe.
final class ResponseDropper implements ServerInterceptor {
  private static final Status LOST =
      Status.UNAVAILABLE.withDescription("kvorum: the response was lost (injected fault)");

  /// The requests that change keys or leases, other than transactions.
  private static final Set<Class<?>> WRITES =
      Set.of(
          PutRequest.class,
          DeleteRangeRequest.class,
          LeaseGrantRequest.class,
          LeaseRevokeRequest.class,
          LockRequest.class,
          UnlockRequest.class,
          CampaignRequest.class,
          ProclaimRequest.class,
          ResignRequest.class);

  /// One token for each response that is still to be dropped.
  private final Queue<Object> tokens = new ConcurrentLinkedQueue<>();

  /// Drops one more response.
  ///
  /// @return an action that cancels this if the response has not been dropped yet
  Runnable arm() {
    Object token = new Object();
    tokens.add(token);
    return () -> tokens.remove(token);
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    if (tokens.isEmpty()) {
      return next.startCall(call, headers);
    }
    LossyCall<ReqT, RespT> lossyCall = new LossyCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(lossyCall, headers)) {
      @Override
      public void onMessage(ReqT request) {
        lossyCall.isWrite = isWrite(request);
        super.onMessage(request);
      }
    };
  }

  private static boolean isWrite(Object request) {
    return request instanceof TxnRequest txn
        ? Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
            .anyMatch(ResponseDropper::containsWrite)
        : WRITES.contains(request.getClass());
  }

  /// The server has already limited the nesting depth.
  private static boolean containsWrite(RequestOp operation) {
    return operation.hasRequestTxn()
        ? isWrite(operation.getRequestTxn())
        : !operation.hasRequestRange();
  }

  /// A service sends headers only together with a response, and responds to a write only after it
  /// has been applied. The headers are dropped too, because they would commit the call in a gRPC
  /// client and disable its retry policy.
  private final class LossyCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
    private volatile boolean isWrite;
    private volatile boolean isLost;

    LossyCall(ServerCall<ReqT, RespT> call) {
      super(call);
    }

    @Override
    public void sendHeaders(Metadata headers) {
      isLost = isWrite && tokens.poll() != null;
      if (!isLost) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(RespT response) {
      if (!isLost) {
        super.sendMessage(response);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      super.close(isLost ? LOST : status, trailers);
    }
  }
}
