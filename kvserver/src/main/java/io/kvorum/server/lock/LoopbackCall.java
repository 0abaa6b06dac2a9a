package io.kvorum.server.lock;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;

/// An in-process call to one of this member's own services, which treats it like any other call.
///
/// @param <Q> the service-side request type
/// @param <A> the service-side response type
/// @param <M> the client-side response type
final class LoopbackCall<Q, A, M> extends ServerCall<Q, A> {
  private final MethodDescriptor<Q, A> serverMethod;
  private final MethodDescriptor<?, M> method;
  private final CompletableFuture<M> response = new CompletableFuture<>();
  private Listener<Q> handler = new Listener<>() {};

  private LoopbackCall(MethodDescriptor<Q, A> serverMethod, MethodDescriptor<?, M> method) {
    this.serverMethod = serverMethod;
    this.method = method;
  }

  /// Makes a unary call in the current context. The future can complete on any thread.
  ///
  /// @param method the client-side descriptor of `service`
  static <Q, A, M> CompletableFuture<M> invoke(
      ServerMethodDefinition<Q, A> service, MethodDescriptor<?, M> method, InputStream request) {
    LoopbackCall<Q, A, M> call = new LoopbackCall<>(service.getMethodDescriptor(), method);
    call.handler = service.getServerCallHandler().startCall(call, new Metadata());
    call.handler.onMessage(call.serverMethod.parseRequest(request));
    call.handler.onHalfClose();
    return call.response;
  }

  @Override
  public void sendMessage(A message) {
    response.complete(method.parseResponse(serverMethod.streamResponse(message)));
  }

  @Override
  public void close(Status status, Metadata trailers) {
    response.completeExceptionally(status.asRuntimeException()); // no-op if a response was sent
    handler.onComplete();
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void request(int messages) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return serverMethod;
  }
}
