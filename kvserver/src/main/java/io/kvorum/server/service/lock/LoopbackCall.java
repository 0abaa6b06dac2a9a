package io.kvorum.server.service.lock;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;

/// An in-process call to one of this member's own services, which treats it like any other call.
///
/// @param <ReqT> the service-side request type
/// @param <RespT> the service-side response type
/// @param <M> the client-side response type
final class LoopbackCall<ReqT, RespT, M> extends ServerCall<ReqT, RespT> {
  private final MethodDescriptor<ReqT, RespT> serverMethod;
  private final MethodDescriptor<?, M> method;
  private final CompletableFuture<M> response = new CompletableFuture<>();
  private Listener<ReqT> handler = new Listener<>() {};

  private LoopbackCall(MethodDescriptor<ReqT, RespT> serverMethod, MethodDescriptor<?, M> method) {
    this.serverMethod = serverMethod;
    this.method = method;
  }

  /// Makes a unary call in the current context. The future can complete on any thread.
  ///
  /// @param method the client-side descriptor of `service`
  static <ReqT, RespT, M> CompletableFuture<M> invoke(
      ServerMethodDefinition<ReqT, RespT> service,
      MethodDescriptor<?, M> method,
      InputStream request) {
    LoopbackCall<ReqT, RespT, M> call = new LoopbackCall<>(service.getMethodDescriptor(), method);
    call.handler = service.getServerCallHandler().startCall(call, new Metadata());
    call.handler.onMessage(call.serverMethod.parseRequest(request));
    call.handler.onHalfClose();
    return call.response;
  }

  /// Copies the response, as the network would. Its keys can be slices of a log entry, which a
  /// waiting call would otherwise keep on the heap.
  @Override
  public void sendMessage(RespT message) {
    try (InputStream encoded = serverMethod.streamResponse(message)) {
      response.complete(method.parseResponse(new ByteArrayInputStream(encoded.readAllBytes())));
    } catch (IOException e) {
      response.completeExceptionally(e);
    }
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
  public MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
    return serverMethod;
  }
}
