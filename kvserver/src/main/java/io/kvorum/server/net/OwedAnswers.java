package io.kvorum.server.net;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.lock.LockGrpc;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/// Counts the requests that a port has to answer before it closes: HTTP requests, and gRPC calls
/// with a single request. It leaves out streams such as watches and keep-alives, watches of the
/// health service, and calls that wait for a lock or observe an election. They last as long as
/// their client wants, and clients resume them at another member.
final class OwedAnswers extends ServerStreamTracer.Factory {
  private static final Set<String> LASTING =
      Set.of(
          HealthGrpc.getWatchMethod().getFullMethodName(),
          LockGrpc.getLockMethod().getFullMethodName(),
          ElectionGrpc.getCampaignMethod().getFullMethodName(),
          ElectionGrpc.getObserveMethod().getFullMethodName());

  private final AtomicInteger requests = new AtomicInteger();

  /// Returns the number of requests that wait for their answer.
  int count() {
    return requests.get();
  }

  void add() {
    requests.incrementAndGet();
  }

  void remove() {
    requests.decrementAndGet();
  }

  /// Whether calls of a method must be answered before the port closes.
  static boolean areOwed(MethodDescriptor<?, ?> method) {
    return method.getType().clientSendsOneMessage()
        && !LASTING.contains(method.getFullMethodName());
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return new Call();
  }

  private final class Call extends ServerStreamTracer {
    private boolean isCounted; // written by the event loop of the connection

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      isCounted = areOwed(call.getMethodDescriptor());
      if (isCounted) {
        add();
      }
    }

    @Override
    public void streamClosed(Status status) {
      if (isCounted) {
        isCounted = false;
        remove();
      }
    }
  }
}
