package io.kvorum.server.pipeline;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.SecurityLevel;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.Refusals;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A call that the server can abort independently of its handler. The handler then sees a canceled
/// call, and anything it sends is dropped. Confined to the call's event loop or the thread that
/// builds its response.
///
/// @param <ReqT> the handler's request type, which can differ from the underlying call's
final class AbortableCall<ReqT, RespT> extends ServerCall<ReqT, RespT> {
  private final ServerCall<?, RespT> call;
  private final MethodDescriptor<ReqT, RespT> method;
  private final Supplier<Optional<Status>> authorizationCheck;
  private final CallAccount account = CallAccount.current();
  private volatile boolean aborted;
  private volatile boolean closed;

  /// @param authorizationCheck evaluated before each response; returns an error if the client is
  ///   not authorized to receive it
  AbortableCall(
      ServerCall<?, RespT> call,
      MethodDescriptor<ReqT, RespT> method,
      Supplier<Optional<Status>> authorizationCheck) {
    this.call = call;
    this.method = method;
    this.authorizationCheck = authorizationCheck;
  }

  /// Closes the call with `status`, unless the handler already has. The caller must then notify the
  /// handler's listener of the cancellation.
  void abort(Status status) {
    aborted = true;
    if (!closed) {
      closeWith(status, new Metadata());
    }
  }

  /// Returns whether the final status has been passed to gRPC. The client may not have received it
  /// yet.
  boolean isClosed() {
    return closed;
  }

  boolean isAborted() {
    return aborted;
  }

  @Override
  public void request(int numMessages) {
    if (!aborted) {
      call.request(numMessages);
    }
  }

  @Override
  public void sendHeaders(Metadata headers) {
    if (!aborted) {
      call.sendHeaders(headers);
    }
  }

  @Override
  public void sendMessage(RespT message) {
    if (aborted) {
      return;
    }
    // An evicted connection is about to close and must not allocate another response.
    Optional<Status> reason =
        account.connection().isClosed()
            ? Optional.of(GrpcErrors.CONNECTION_CLOSED)
            : authorizationCheck.get();
    if (reason.isPresent()) {
      abort(reason.get());
    } else {
      call.sendMessage(message);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!aborted) {
      closeWith(status, trailers);
    }
  }

  /// Every full queue fails its calls with the same status, so they are all counted here.
  private void closeWith(Status status, Metadata trailers) {
    closed = true;
    if (status.equals(GrpcErrors.TOO_MANY_REQUESTS)) {
      account.recordRefusal(Refusals.Reason.OVERLOAD);
    }
    call.close(status, trailers);
  }

  @Override
  public boolean isReady() {
    return !aborted && call.isReady();
  }

  @Override
  public boolean isCancelled() {
    return aborted || call.isCancelled();
  }

  @Override
  public MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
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
