package io.kvorum.server.transport.net;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.kvorum.server.rpc.RpcTable;
import java.util.concurrent.atomic.AtomicInteger;

/// Counts the in-flight requests that graceful shutdown waits for: HTTP requests and single-request
/// gRPC calls. Long-lived calls are excluded (watches, keep-alives, health watches, lock waiters
/// and election observers), because clients resume them on another member.
public final class InFlightRequestTracker extends ServerStreamTracer.Factory {

  private final AtomicInteger requests = new AtomicInteger();
  private volatile RpcTable rpcs = RpcTable.SERVER;

  /// Sets the table of the services that are being attached.
  public void setRpcs(RpcTable table) {
    rpcs = table;
  }

  /// Returns the number of in-flight requests.
  public int count() {
    return requests.get();
  }

  void increment() {
    requests.incrementAndGet();
  }

  void decrement() {
    requests.decrementAndGet();
  }

  /// Returns whether graceful shutdown waits for calls to a method.
  boolean isTracked(MethodDescriptor<?, ?> method) {
    return method.getType().clientSendsOneMessage()
        && !rpcs.row(method).is(RpcTable.Trait.LONG_LIVED);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return new CallTracer();
  }

  private final class CallTracer extends ServerStreamTracer {
    private boolean isCounted; // written by the connection's event loop

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      isCounted = isTracked(call.getMethodDescriptor());
      if (isCounted) {
        increment();
      }
    }

    @Override
    public void streamClosed(Status status) {
      if (isCounted) {
        isCounted = false;
        decrement();
      }
    }
  }
}
