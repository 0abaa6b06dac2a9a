package io.kvorum.server.service.lock;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseStream;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;

/// An in-process call to one of this member's own services, which treats it like any other call.
///
/// @param <ReqT> the service-side request type
/// @param <RespT> the service-side response type
/// @param <M> the client-side response type
final class LoopbackCall<ReqT, RespT, M> extends ServerCall<ReqT, RespT> {
  private final MethodDescriptor<ReqT, RespT> serverMethod;
  private final MethodDescriptor<?, M> method;
  private final CompletableFuture<M> response = new CompletableFuture<>();
  private final Stream stream;
  private Listener<ReqT> handler = new Listener<>() {};

  private LoopbackCall(
      MethodDescriptor<ReqT, RespT> serverMethod, MethodDescriptor<?, M> method, Executor loop) {
    this.stream = new Stream(loop);
    this.serverMethod = serverMethod;
    this.method = method;
  }

  /// Makes a unary call in the current context. The future can complete on any thread.
  ///
  /// @param method the client-side descriptor of `service`
  static <ReqT, RespT, M> CompletableFuture<M> invoke(
      ServerMethodDefinition<ReqT, RespT> service,
      MethodDescriptor<?, M> method,
      InputStream request,
      Executor loop) {
    LoopbackCall<ReqT, RespT, M> call =
        new LoopbackCall<>(service.getMethodDescriptor(), method, loop);
    call.stream
        .addTo(Context.current())
        .run(() -> {
          call.handler = service.getServerCallHandler().startCall(call, new Metadata());
          call.handler.onMessage(call.serverMethod.parseRequest(request));
          call.handler.onHalfClose();
        });
    return call.response;
  }

  /// Copies the response, as the network would. Its keys can be slices of a log entry, which a
  /// waiting call would otherwise keep on the heap.
  @Override
  public void sendMessage(RespT message) {
    if (stream.takeAnnouncement()) {
      return;
    }
    try (InputStream encoded = serverMethod.streamResponse(message)) {
      response.complete(method.parseResponse(new ByteArrayInputStream(encoded.readAllBytes())));
    } catch (IOException e) {
      response.completeExceptionally(e);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (status.isOk() && !stream.received.isEmpty()) {
      response.complete(
          method.parseResponse(stream.received.substring(Piece.PREFIX_BYTES).newInput()));
    }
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

  /// Collects a response that is sent in pieces.
  private final class Stream extends ResponseStream {
    private final CallAccount account = CallAccount.current();
    private final Executor loop;
    private ByteString received = ByteString.EMPTY;

    Stream(Executor loop) {
      this.loop = loop;
    }

    @Override
    public CallAccount account() {
      return account;
    }

    @Override
    public Executor loop() {
      return loop;
    }

    /// The inner call continues if the client's call has finished.
    @Override
    protected boolean isFinished() {
      return response.isDone();
    }

    @Override
    protected void write(Piece.Part part, IntConsumer onDone) {
      int bytes = part.sizeBytes();
      for (ByteBuf buffer : part.buffers()) {
        received = received.concat(ByteString.copyFrom(buffer.nioBuffer()));
        buffer.release();
      }
      onDone.accept(bytes);
    }

    @Override
    protected void abort(Status status) {
      close(status, new Metadata());
    }
  }
}
