package io.kvorum.client.core;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.MemberConnection.Health;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Keeps every member connected, and checks its health. The client's timer calls [#run] once per
/// [#INTERVAL].
///
/// A check lists the members from local state. That is cheap, and fails on a learner and on a
/// member without a leader. It sends no credentials, because being rejected for that also proves
/// health.
final class HealthChecker implements Runnable {
  static final Duration INTERVAL = Duration.ofSeconds(1);

  /// Members that seem healthy are checked only in every fifth round.
  private static final int ROUNDS_PER_FULL_CHECK = 5;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final EndpointPool pool;
  private final Set<MemberConnection> checking = ConcurrentHashMap.newKeySet();
  private long rounds;

  HealthChecker(EndpointPool pool) {
    this.pool = pool;
  }

  @Override
  public void run() {
    boolean checksAll = rounds++ % ROUNDS_PER_FULL_CHECK == 0;
    for (MemberConnection connection : pool.connections()) {
      if ((checksAll || !connection.isAvailable()) && checking.add(connection)) {
        connection.resetBackoff();
        CallOptions options =
            CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        ClientCalls.asyncUnaryCall(
            connection.leaderChannel().newCall(ClusterGrpc.getMemberListMethod(), options),
            MemberListRequest.getDefaultInstance(),
            new Check(connection));
      }
    }
  }

  private final class Check implements StreamObserver<MemberListResponse> {
    private final MemberConnection connection;

    Check(MemberConnection connection) {
      this.connection = connection;
    }

    @Override
    public void onNext(MemberListResponse response) {}

    @Override
    public void onCompleted() {
      finish(Health.HEALTHY);
    }

    @Override
    public void onError(Throwable error) {
      Status status = connection.statusOf(error);
      if (StatusClassifier.isConnectionFailure(status) || status.getCause() != null) {
        finish(Health.UNREACHABLE);
      } else {
        finish(StatusClassifier.isMemberFailure(status) ? Health.UNHEALTHY : Health.HEALTHY);
      }
    }

    private void finish(Health health) {
      pool.setHealth(connection, health);
      checking.remove(connection);
    }
  }
}
