package io.kvorum.server.pipeline;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.kvorum.server.rpc.RpcTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Starts call handlers with their [ClientCredentials] attached.
///
/// A client can present a token issued by another member before this member has applied the entry
/// that created it. In that case, the handler starts only after everything committed before the
/// call has been applied. Methods that are served in any state are exempt. May be called from any
/// event loop.
final class CallStarter implements CallValidationInterceptor.HandlerStarter {

  private final RpcTable rpcs;
  private final AccessControl access;
  private final ReadIndexBarrier barrier;

  CallStarter(RpcTable rpcs, AccessControl access, ReadIndexBarrier barrier) {
    this.rpcs = rpcs;
    this.access = access;
    this.barrier = barrier;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> start(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> handler) {
    ClientCredentials clientCredentials = ClientCredentials.of(headers, call.getAttributes());
    if (!access.requiresCatchUp(clientCredentials)
        || rpcs.row(call.getMethodDescriptor()).is(RpcTable.Trait.IN_ANY_STATE)) {
      return clientCredentials.start(call, headers, handler);
    }
    DelayedListener<ReqT> delayedListener = new DelayedListener<>();
    barrier.whenCaughtUp(
        () -> {
          if (!call.isCancelled()) {
            delayedListener.setDelegate(clientCredentials.start(call, headers, handler));
          }
        },
        status -> call.close(status, new Metadata()));
    return delayedListener;
  }

  /// Buffers listener events until the handler has started, then replays them. These can include
  /// messages, because the handler requests some during startup.
  private static final class DelayedListener<ReqT> extends ServerCall.Listener<ReqT> {
    private final List<Consumer<ServerCall.Listener<ReqT>>> pendingEvents = new ArrayList<>();
    private Optional<ServerCall.Listener<ReqT>> handler = Optional.empty();

    void setDelegate(ServerCall.Listener<ReqT> delegate) {
      handler = Optional.of(delegate);
      pendingEvents.forEach(event -> event.accept(delegate));
      pendingEvents.clear();
    }

    private void deliver(Consumer<ServerCall.Listener<ReqT>> event) {
      handler.ifPresentOrElse(event, () -> pendingEvents.add(event));
    }

    @Override
    public void onMessage(ReqT message) {
      deliver(listener -> listener.onMessage(message));
    }

    @Override
    public void onHalfClose() {
      deliver(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onReady() {
      deliver(ServerCall.Listener::onReady);
    }

    @Override
    public void onCancel() {
      deliver(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
      deliver(ServerCall.Listener::onComplete);
    }
  }
}
