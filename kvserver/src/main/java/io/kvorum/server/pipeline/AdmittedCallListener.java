package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import io.kvorum.server.response.Interruption;
import io.kvorum.server.transport.net.CallStream;
import java.util.Optional;
import java.util.function.Supplier;

/// Closes the call on the first undecodable or unauthorized request, or unauthorized response. The
/// handler sees this as a client cancellation.
final class AdmittedCallListener<ReqT, RespT> extends ServerCall.Listener<Decoded<ReqT>> {
  private final AbortableCall<ReqT, RespT> call;
  private final ServerCall.Listener<ReqT> handler;
  private final Supplier<Optional<Status>> requestCheck;
  private final CallAccount account;
  private final CallStream stream = CallStream.ofCurrentCall();
  private Runnable afterRequest = () -> {};
  private boolean keepsRequest;
  private boolean isHalfClosed;
  private boolean isCancelled;

  AdmittedCallListener(
      AbortableCall<ReqT, RespT> call,
      ServerCall.Listener<ReqT> handler,
      Supplier<Optional<Status>> requestCheck,
      CallAccount account) {
    this.call = call;
    this.handler = handler;
    this.requestCheck = requestCheck;
    this.account = account;
  }

  /// Arranges for the call to fail if the transport has no memory for its requests, or if it
  /// stalls.
  ///
  /// A large request normally keeps its reserved memory until the call ends. A call that can stay
  /// open indefinitely releases it as soon as the handler has seen the request.
  void enforceLimits(boolean isLongLived) {
    Context context = Context.current();
    keepsRequest = !isLongLived && call.getMethodDescriptor().getType() == MethodType.UNARY;
    if (isLongLived || !clientSendsOneMessage()) {
      afterRequest = stream::releaseRequest;
    }
    stream.onTick(
        new StallDetector(
                stream,
                () -> clientSendsOneMessage() && !isHalfClosed,
                () -> stream.interrupt(Interruption.STALLED))
            ::tick);
    stream.onRejected(reason -> context.run(() -> reject(toStatus(reason))));
  }

  private static Status toStatus(CallStream.Rejection reason) {
    return switch (reason) {
      case OVER_BUDGET -> GrpcErrors.TOO_MANY_REQUESTS;
      case PREEMPTED -> Interruption.PREEMPTED.status();
    };
  }

  private boolean clientSendsOneMessage() {
    return call.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  @Override
  public void onMessage(Decoded<ReqT> message) {
    if (call.isAborted()) {
      return;
    }
    switch (message) {
      case Decoded.Message<ReqT>(var request, long chargedBytes) -> {
        if (keepsRequest) {
          account.setRequest(request);
        }
        Optional<Status> denial = requestCheck.get();
        if (denial.isPresent()) {
          reject(denial.get());
        } else {
          runOrReject(() -> handler.onMessage(request));
        }
        afterRequest.run();
        if (!clientSendsOneMessage()) {
          account.charge(-chargedBytes); // the handler charges for whatever it retains
        }
      }
      case Decoded.Invalid<ReqT>(var status) -> reject(status);
      case Decoded.Compressed<ReqT> compressed ->
          throw new IllegalStateException("unexpected compressed message");
    }
  }

  private void runOrReject(Runnable event) {
    try {
      event.run();
    } catch (RuntimeException | StackOverflowError e) {
      reject(UnexpectedFailures.toStatus(e));
    }
  }

  private void reject(Status status) {
    call.abort(status);
    cancel();
  }

  private void cancel() {
    if (!isCancelled) {
      isCancelled = true;
      handler.onCancel();
    }
  }

  @Override
  public void onHalfClose() {
    isHalfClosed = true;
    if (!call.isAborted()) {
      runOrReject(handler::onHalfClose);
    }
  }

  @Override
  public void onReady() {
    if (!call.isAborted()) {
      runOrReject(handler::onReady);
    }
  }

  @Override
  public void onCancel() {
    Deadline limit = Context.current().getDeadline();
    if (limit != null && limit.isExpired() && !call.isClosed()) {
      Status status = Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
      stream.sendStatusBeforeReset(status);
    }
    cancel();
  }

  @Override
  public void onComplete() {
    if (call.isAborted()) {
      cancel();
    } else {
      handler.onComplete();
    }
  }
}
