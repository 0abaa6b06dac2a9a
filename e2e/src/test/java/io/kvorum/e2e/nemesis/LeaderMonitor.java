package io.kvorum.e2e.nemesis;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Tracks the leader by polling all members.
final class LeaderMonitor implements AutoCloseable {
  private static final int RPC_TIMEOUT_MILLIS = 300;
  private static final int POLL_INTERVAL_MILLIS = 100;
  private static final int TRANSFER_TIMEOUT_MILLIS = 2_000;

  private final List<ManagedChannel> members;
  private final Thread poller;
  private volatile OptionalInt leader = OptionalInt.empty();
  private volatile int terms;
  private final Map<Integer, Long> ids = new ConcurrentHashMap<>();

  LeaderMonitor(ClusterConnector clusterConnector) {
    members = clusterConnector.channels();
    poller = Thread.ofVirtual().name("leadership").start(this::pollLoop);
  }

  /// Returns the last observed leader.
  OptionalInt leader() {
    return leader;
  }

  /// Returns the number of terms in which a leader was observed.
  int terms() {
    return terms;
  }

  /// Requests a leadership transfer to this member, ignoring the result.
  void transferTo(int member) {
    OptionalInt from = leader;
    Long id = ids.get(member);
    if (from.isEmpty() || id == null) {
      return;
    }
    try {
      var _ =
          MaintenanceGrpc.newBlockingStub(members.get(from.getAsInt()))
              .withDeadlineAfter(TRANSFER_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
              .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
    } catch (StatusRuntimeException _) {
      return; // it is no longer the leader, or cannot reach the target
    }
  }

  private void pollLoop() {
    Set<Long> termsWithLeader = new HashSet<>();
    try {
      while (true) {
        for (int i = 0; i < members.size(); i++) {
          poll(i, termsWithLeader);
        }
        terms = termsWithLeader.size();
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt(); // the monitor was closed
    }
  }

  private void poll(int member, Set<Long> termsWithLeader) {
    try {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(members.get(member))
              .withDeadlineAfter(RPC_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
              .status(StatusRequest.getDefaultInstance());
      ids.put(member, status.getHeader().getMemberId());
      if (status.getLeader() != 0 && status.getLeader() == status.getHeader().getMemberId()) {
        leader = OptionalInt.of(member);
        termsWithLeader.add(status.getRaftTerm());
      }
    } catch (StatusRuntimeException _) {
      members.get(member).resetConnectBackoff(); // so that it is seen as soon as it returns
    }
  }

  @Override
  public void close() {
    poller.interrupt();
    members.forEach(ManagedChannel::shutdownNow);
  }
}
