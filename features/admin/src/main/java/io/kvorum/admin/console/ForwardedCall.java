package io.kvorum.admin.console;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.admin.client.ForwardingClient;
import io.kvorum.client.core.RpcException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/// Relays a unary or server-streaming call to the cluster. None of its headers are forwarded.
///
/// The listener's methods run on the event loop. Responses arrive on the client's executor, where a
/// stream blocks until the browser has caught up, so that the member is slowed down in turn.
final class ForwardedCall<ReqT, RespT> extends ServerCall.Listener<ReqT> {
  private final ServerCall<ReqT, RespT> call;
  private final ForwardingClient cluster;
  private final CompletableFuture<@Nullable Void> cancellation = new CompletableFuture<>();
  private final Semaphore stateChanges = new Semaphore(0);

  private ForwardedCall(ServerCall<ReqT, RespT> call, ForwardingClient cluster) {
    this.call = call;
    this.cluster = cluster;
  }

  static <ReqT, RespT> ServerCall.Listener<ReqT> start(
      ServerCall<ReqT, RespT> call, ForwardingClient cluster) {
    call.request(1);
    return new ForwardedCall<>(call, cluster);
  }

  @Override
  public void onMessage(ReqT request) {
    MethodDescriptor<ReqT, RespT> method = call.getMethodDescriptor();
    call.sendHeaders(new Metadata());
    CompletableFuture<?> result =
        method.getType().serverSendsOneMessage()
            ? cancelWithCall(cluster.call(method, request)).thenAccept(call::sendMessage)
            : cancelWithCall(cluster.awaitMember())
                .thenCompose(
                    ready -> cancelWithCall(cluster.stream(method, request, this::sendWhenReady)));
    var unused =
        result.whenComplete((response, failure) -> call.close(statusOf(failure), new Metadata()));
  }

  private <T> CompletableFuture<T> cancelWithCall(CompletableFuture<T> upstream) {
    var unused = cancellation.thenRun(() -> upstream.cancel(false));
    return upstream;
  }

  private void sendWhenReady(RespT response) {
    while (!call.isReady()) {
      if (cancellation.isDone()) {
        return;
      }
      stateChanges.acquireUninterruptibly();
    }
    call.sendMessage(response);
  }

  @Override
  public void onReady() {
    stateChanges.release();
  }

  @Override
  public void onCancel() {
    cancellation.complete(null);
    stateChanges.release();
  }

  private static Status statusOf(@Nullable Throwable failure) {
    if (failure == null) {
      return Status.OK;
    }
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof RpcException rpc
        ? rpc.code().toStatus().withDescription(rpc.getMessage())
        : Status.fromThrowable(failure);
  }
}
