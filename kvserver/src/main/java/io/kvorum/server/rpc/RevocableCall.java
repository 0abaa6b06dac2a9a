package io.kvorum.server.rpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.SecurityLevel;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A call that the server can end before its handler does. From then on the handler sees a
/// cancelled call, and everything that it still sends is dropped. Owned by the event loop of the
/// call, or by the thread that makes its answer.
///
/// @param <Q> the request type of the handler; the underlying call may have another one
final class RevocableCall<Q, A> extends ServerCall<Q, A> {
  private final ServerCall<?, A> call;
  private final MethodDescriptor<Q, A> method;
  private final Supplier<Optional<Status>> refusal;
  private final CallAccount account = CallAccount.current();
  private volatile boolean revoked;
  private volatile boolean closed;

  /// @param refusal is asked before each answer, and tells why the client may not have it
  RevocableCall(
      ServerCall<?, A> call, MethodDescriptor<Q, A> method, Supplier<Optional<Status>> refusal) {
    this.call = call;
    this.method = method;
    this.refusal = refusal;
  }

  /// Ends the call with `status`, unless its handler has already ended it. Afterwards the caller
  /// must tell the handler's listener that the call is cancelled.
  void revoke(Status status) {
    revoked = true;
    if (!closed) {
      closed = true;
      call.close(status, new Metadata());
    }
  }

  /// Whether the call's status has been handed to gRPC. The client may not have read it yet.
  boolean isClosed() {
    return closed;
  }

  boolean isRevoked() {
    return revoked;
  }

  @Override
  public void request(int numMessages) {
    if (!revoked) {
      call.request(numMessages);
    }
  }

  @Override
  public void sendHeaders(Metadata headers) {
    if (!revoked) {
      call.sendHeaders(headers);
    }
  }

  @Override
  public void sendMessage(A message) {
    if (revoked) {
      return;
    }
    // An evicted connection is about to be closed, and must not allocate another response.
    Optional<Status> reason =
        account.connection().isClosed() ? Optional.of(GrpcErrors.CONNECTION_CLOSED) : refusal.get();
    if (reason.isPresent()) {
      revoke(reason.get());
    } else {
      call.sendMessage(message);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!revoked) {
      closed = true;
      call.close(status, trailers);
    }
  }

  @Override
  public boolean isReady() {
    return !revoked && call.isReady();
  }

  @Override
  public boolean isCancelled() {
    return revoked || call.isCancelled();
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method;
  }

  @Override
  public void setMessageCompression(boolean enabled) {
    call.setMessageCompression(enabled);
  }

  @Override
  public void setCompression(String compressor) {
    call.setCompression(compressor);
  }

  @Override
  public void setOnReadyThreshold(int bytes) {
    call.setOnReadyThreshold(bytes);
  }

  @Override
  public SecurityLevel getSecurityLevel() {
    return call.getSecurityLevel();
  }

  @Override
  public Attributes getAttributes() {
    return call.getAttributes();
  }

  @Override
  public @Nullable String getAuthority() {
    return call.getAuthority();
  }
}
