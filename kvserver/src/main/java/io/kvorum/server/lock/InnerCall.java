package io.kvorum.server.lock;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;

/// A call that this member makes of one of its own services. To the service it is a call like all
/// others.
///
/// @param <Q> the request, as the service sees it
/// @param <A> the answer, as the service sees it
/// @param <M> the answer, as clients see it
final class InnerCall<Q, A, M> extends ServerCall<Q, A> {
  private final MethodDescriptor<Q, A> served;
  private final MethodDescriptor<?, M> method;
  private final CompletableFuture<M> answer = new CompletableFuture<>();
  private Listener<Q> handler = new Listener<>() {};

  private InnerCall(MethodDescriptor<Q, A> served, MethodDescriptor<?, M> method) {
    this.served = served;
    this.method = method;
  }

  /// Makes a unary call in the current context. The future completes on any thread.
  ///
  /// @param method the same method as `service`, as clients see it
  static <Q, A, M> CompletableFuture<M> make(
      ServerMethodDefinition<Q, A> service, MethodDescriptor<?, M> method, InputStream request) {
    InnerCall<Q, A, M> call = new InnerCall<>(service.getMethodDescriptor(), method);
    call.handler = service.getServerCallHandler().startCall(call, new Metadata());
    call.handler.onMessage(call.served.parseRequest(request));
    call.handler.onHalfClose();
    return call.answer;
  }

  @Override
  public void sendMessage(A message) {
    answer.complete(method.parseResponse(served.streamResponse(message)));
  }

  @Override
  public void close(Status status, Metadata trailers) {
    answer.completeExceptionally(status.asRuntimeException()); // unless there was a message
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
    return served;
  }
}
